"""A harness for restore_region and restore_key: three real Redis nodes, each a separate Ansible host.

As in restores.py, a fake `docker` runs holdfast from this checkout and starts Redis locally. There is no standby region and no edge.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.programs import succeeded, write_program
from tests.support.service.backups import Backups
from tests.support.service.cluster import PASSWORD, TOKENS, App
from tests.support.service.restored import Restorable  # the integration tests' region
from tests.support.waiting import wait_for

IMAGE = "holdfast@sha256:0"
DOCKER = r"""#!/usr/bin/python3
import json, os, pathlib, signal, subprocess, sys, time
place = pathlib.Path(__file__).parent
config = json.loads((place / "config.json").read_text())
with (place / "calls").open("a") as out:
    out.write(" ".join(sys.argv[1:]) + "\n")
verb, words = sys.argv[1], sys.argv[2:]
# If the file "thief" exists, another run takes over the lock during the command that it names.
thief = json.loads((place / "thief").read_text()) if (place / "thief").exists() else {}
if thief and thief["at"] in " ".join(sys.argv[1:]):
    lock = pathlib.Path(thief["lock"])
    (place / str(os.getpid())).write_text(json.dumps(json.loads(lock.read_text()) | {"run": "another", "holder": "somebody"}))
    (place / str(os.getpid())).rename(lock)
def holdfast(arguments):
    env = config["env"] | {"PYTHONPATH": config["src"]}
    # The fence misses the nodes listed in "missed", until the next `region status`. If "mute" exists, that status fails.
    missed = (place / "missed").read_text().split() if arguments[:2] == ["region", "fence"] and (place / "missed").exists() else []
    for closed_port, name in enumerate(missed, 1):
        env["NODES"] = env["NODES"].replace(f":{config['ports'][name]}", f":{closed_port}")
        (place / "has_missed").touch()
    if arguments[:2] == ["region", "status"] and (place / "has_missed").exists():
        if (place / "mute").exists():
            sys.exit("nobody answers")
        (place / "missed").unlink(missing_ok=True)
        (place / "has_missed").unlink(missing_ok=True)
    # If the script "cut" exists, it runs instead of `region adopt` to simulate a partial adoption.
    cut = arguments[:2] == ["region", "adopt"] and (place / "cut").exists()
    launch = [str(place / "cut")] if cut else ["-m", "holdfast"]
    sys.exit(subprocess.run([config["python"], *launch, *arguments], env=env, cwd="/").returncode)
def pid_of(name):
    return place / f"{name}.pid"
def running(name):
    # A killed node leaves its pid file behind, and the pid may have been reused.
    try:
        return b"redis-server" in pathlib.Path("/proc", pid_of(name).read_text().strip(), "cmdline").read_bytes()
    except OSError:
        return False
def stop(name):
    if running(name):
        os.kill(int(pid_of(name).read_text()), signal.SIGTERM)
        while running(name):
            time.sleep(0.02)
match verb:
    case "run" if "--detach" in words:
        name = next(w for w in words if w.startswith("--name=")).split("=")[1]
        options = words[words.index(config["image"]) + 1 :]
        with (place / "private.log").open("a") as log:
            server = subprocess.Popen(["redis-server", *options], stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        pid_of(name).write_text(str(server.pid))
        ping = ["redis-cli", "-e", "-s", options[options.index("--unixsocket") + 1], "ping"]
        while server.poll() is None and subprocess.run(ping, capture_output=True).returncode:
            time.sleep(0.02)
        # Like the kernel, kill a server that has outgrown --memory.
        used = subprocess.run([*ping[:-1], "info"], capture_output=True, text=True).stdout.partition("used_memory:")[2].split()
        if used and any(int(used[0]) > int(word[len("--memory=") : -1]) for word in words if word.startswith("--memory=")):
            server.kill()
            server.wait()
        (place / f"{name}.exit").write_text("137" if server.returncode == -signal.SIGKILL else str(server.returncode or 0))
    case "run":
        holdfast(words[words.index(config["image"]) + 1 :])
    case "exec" if "compare" in words and (place / "no_compare").exists():
        sys.exit("the comparison crashed")
    case "exec" if words[0].startswith(("app_cp_", "backup_")):
        holdfast(words[2:])
    case "exec":
        if not running(words[0]):
            sys.exit("the container is not running")
        if "-s" in words:
            sys.exit(subprocess.run(["redis-cli", *words[2:]]).returncode)
        to = ["-h", "127.0.0.1", "-p", str(config["ports"][words[0]]), "--user", "tester", "--no-auth-warning"]
        sys.exit(subprocess.run(["redis-cli", *to, *words[2:]], env=os.environ | {"REDISCLI_AUTH": config["password"]}).returncode)
    case "inspect" if "HostConfig.Memory" in words[1]:
        print(config["image"], config.get("memory", 0))
    case "inspect" if "State.ExitCode" in words[1] and words[-1].startswith("restored_"):
        print("running" if running(words[-1]) else "exited", (place / f"{words[-1]}.exit").read_text())
    case "inspect" if "State.Status" in words[1]:
        is_backup = words[-1].startswith("backup_")
        print("running" if is_backup or running(words[-1]) else "exited")
    case "inspect":
        print("/app_cp_1 then")
    case "ps" if "--filter=status=running" in words:
        print("app_cp_2", *(f"backup_{name}" for name in config["ports"]))  # the first instance is down
    case "ps" | "logs":
        pass
    case "stop" if (place / "busy").exists() and words[-1] == (place / "busy").read_text():
        sys.exit("the daemon is busy")
    case "stop":
        stop(words[-1])
    case "rm":
        sys.exit(0 if words[-1].startswith("restored_") else "only private ones are removed")
    case "start" if (place / "stuck").exists() and words[-1] == (place / "stuck").read_text():
        sys.exit("the daemon does not answer")
    case "start":
        if not running(words[-1]):
            subprocess.run(["redis-server", str(place / f"{words[-1]}.conf")], check=True, stdout=subprocess.DEVNULL)
"""


class RestoredRegion:
    def __init__(self, root: Path) -> None:
        self.region = Restorable(root / "east")
        self.root, self.place, self.data, self.store = root, root / "docker", root / "redis", root / "backup"
        for path in (self.place, self.data, self.store, root / "evidence"):
            path.mkdir()
        self.region.start()
        for name, node in self.region.nodes.items():
            node.kill()
            shutil.move(node.directory / "data", self.data / name)
            (self.data / name / ".node-id").write_text(f"{name}\n")
            self.region.stores[name].data, self.region.stores[name].store = self.data / name, self.store / name
            lines = [ln for ln in (node.directory / "redis.conf").read_text().splitlines() if not ln.startswith(("dir ", "daemonize"))]
            lines += [f"dir {self.data / name}", "daemonize yes", f"pidfile {self.place}/{name}.pid", f"logfile {self.place}/{name}.log"]
            (self.place / f"{name}.conf").write_text("\n".join(lines) + "\n")
        config = {"image": IMAGE, "ports": {n: node.port for n, node in self.region.nodes.items()}, "password": PASSWORD}
        config |= {"env": self.region.env("cp"), "src": str(ROOT / "app/src"), "python": sys.executable}
        (self.place / "config.json").write_text(json.dumps(config))
        write_program(self.place / "docker", DOCKER)
        for name, node in self.region.nodes.items():
            self.docker("start", name)
            node.wait()
        for name in self.region.nodes:
            self.region.run("replicate", "ap", name)
        self.cp, self.ap = self.region.run("serve", "cp"), self.region.run("serve", "ap")
        (root / "token").write_text(TOKENS["boss"])
        (root / "hosts.yml").write_text(json.dumps(self.inventory()))
        wait_for("both serve", lambda: self.cp.ready() and self.ap.ready())

    def stop(self) -> None:
        self.region.stop()
        for name in self.region.nodes:
            self.docker("stop", name)

    def docker(self, *arguments: str) -> str:
        done = succeeded(subprocess.run([str(self.place / "docker"), *arguments], capture_output=True, text=True))
        return done.stdout

    def inventory(self) -> dict[str, Any]:
        nodes = [{"name": n, "host": f"host-{n}", "address": "127.0.0.1", "port": node.port} for n, node in self.region.nodes.items()]
        hosts = {
            n["host"]: {"restore_host_nodes": [n], "restore_region_host_nodes": [n], "evidence_lock_file": f"{self.root}/{n['name']}.lock"}
            for n in nodes
        }
        variables = {
            "ansible_connection": "local",
            "ansible_become": False,
            "ansible_python_interpreter": "{{ ansible_playbook_python }}",
            "region": "east",
            "region_other": "west",
            "region_nodes": nodes,
            "region_export_file": f"{self.root}/none",
            "restore_region_nodes": nodes,
            "restore_region_data_directory": str(self.data),
            "restore_peers": [],
            "restore_image": IMAGE,
            "restore_data_directory": str(self.data),
            "restore_store_directory": str(self.store),
            "restore_start_timeout_seconds": 20,
            "evidence_directory": f"{self.root}/evidence",
            "drill_directory": "{{ evidence_directory }}/{{ (lookup('ansible.builtin.env', 'HOLDFAST_RUN') | from_json).name }}",
            "drill_urls": {"cp": f"http://127.0.0.1:{self.cp.port}", "ap": f"http://127.0.0.1:{self.ap.port}"},
            "drill_ca_file": f"{self.root}/token",  # must exist; without TLS it is not used
            "drill_authorization_file": f"{self.root}/token",
            "evidence_drills_allowed": False,
            "evidence_metrics_hosts": [],
            "drill_replay_urls": {},
            "drill_zones": [],
        }
        return {"all": {"vars": variables, "children": {"zones": {"hosts": hosts}}}}

    def play(self, runbook: str, *more: str, **variables: Any) -> tuple[int, str]:
        """Run a runbook. Returns (exit code, output with whitespace collapsed)."""
        given = {"reason": "a test of the runbook", "__restore_region_records": f"{self.root}/restored", **variables}
        given["__drill_client_arguments"] = [f"--token-file={self.root}/token"]  # no TLS or DNS here
        arguments = [f"runbooks/{runbook}.yml", "-i", self.root / "hosts.yml", "-e", json.dumps(given), *more]
        done = playbook(*arguments, PATH=f"{self.place}:{os.environ['PATH']}")
        return done.returncode, re.sub(r"\s+", " ", done.stdout + done.stderr)

    def runs(self) -> list[str]:
        """Names of the runs that left a record, oldest first."""
        return sorted(path.parent.name for path in (self.root / "evidence").glob("*/record.json"))

    def record(self) -> dict[str, Any]:
        """The record of the latest run."""
        record: dict[str, Any] = json.loads((self.root / "evidence" / self.runs()[-1] / "record.json").read_text())
        return record

    def staged(self) -> list[str]:
        """The restored data directories that are staged but not yet swapped in."""
        return sorted(path.name for path in (self.data / ".restore").glob("db_*"))

    def kept(self) -> list[str]:
        return sorted(path.name for path in self.data.iterdir() if ".before-" in path.name)


__all__ = ["App", "Backups", "RestoredRegion", "wait_for"]
