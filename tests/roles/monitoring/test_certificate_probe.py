"""The monitors read the expiry of the certificate that clients get: a real HAProxy and blackbox exporter with the
roles' files.
"""

import contextlib
import re
import subprocess
from pathlib import Path

import requests
import yaml

from tests.support import ROOT
from tests.support.authority import Authority, pem
from tests.support.local_servers import free_port, listens
from tests.support.monitoring_files import DEBIAN, render_config
from tests.support.role_rendering import render
from tests.support.waiting import wait_for


def write_certificate(path: Path, name: str, days: int) -> float:
    """Writes certificate and key into one file, and returns the expiry."""
    certificate, key = Authority("Test root").issue([name], days, begins=-9)
    path.parent.mkdir()
    path.write_text(pem(certificate) + pem(key))
    return certificate.not_valid_after_utc.timestamp()


def test_an_operator_supplied_certificate_is_probed_even_after_it_has_expired(tmp_path):
    names, edge, exporter = ["*.kv.example.net"], free_port(), free_port()
    render_config(tmp_path, edge_certificate_file="given.pem", edge_server_names=names)
    targets = [
        one["labels"]
        for job in yaml.safe_load((tmp_path / "scrape.yml").read_text())["scrape_configs"]
        for one in job["static_configs"]
    ]
    given = {labels["instance"]: labels for labels in targets if labels.get("certificate") == "given"}
    assert {name: labels["port"] for name, labels in given.items()} == dict.fromkeys(
        ["lab-a1", "lab-b1", "lab-c1", "lab-dr1"], "5001"
    )

    expiry = write_certificate(tmp_path / "given/tls.crt", names[0], days=-1)
    write_certificate(tmp_path / "tls/tls.crt", "lab-a1", days=80)
    listed = render("edge", "certificates.list", edge_server_names=names, inventory_hostname="lab-a1")
    (tmp_path / "list").write_text(listed.replace("/etc/haproxy", str(tmp_path)))
    (tmp_path / "haproxy.cfg").write_text(
        "global\n  maxconn 10\nfrontend edge\n  mode http\n  timeout client 5s\n"
        f"  bind 127.0.0.1:{edge} ssl crt-list {tmp_path}/list\n"
    )
    blackbox = DEBIAN / "prometheus-blackbox-exporter/usr/bin/prometheus-blackbox-exporter"
    with (tmp_path / "log").open("w") as log, contextlib.ExitStack() as running:
        for command in (
            [ROOT / ".venv/bin/haproxy", "-db", "-f", tmp_path / "haproxy.cfg"],
            [blackbox, f"--config.file={tmp_path}/blackbox.yml", f"--web.listen-address=127.0.0.1:{exporter}"],
        ):
            running.callback(running.enter_context(subprocess.Popen(command, stdout=log, stderr=log)).kill)
        wait_for(
            "the edge and the exporter listen", lambda: listens(edge) and listens(exporter), logs=[tmp_path / "log"]
        )
        query = {
            name.removeprefix("__param_"): value
            for name, value in given["lab-a1"].items()
            if name.startswith("__param_")
        }
        metrics = requests.get(
            f"http://127.0.0.1:{exporter}/probe", query | {"target": f"127.0.0.1:{edge}"}, timeout=30
        ).text
    assert [float(value) for value in re.findall(r"^probe_ssl_earliest_cert_expiry (.*)", metrics, re.M)] == [expiry], (
        metrics
    )
