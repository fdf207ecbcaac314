"""The defaults of `holdfast-deploy init` pass the checklist, and real problems still fail it."""

import ast
import json
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from holdfast_cli.deploy import init
from holdfast_ops import checklist

from tests.support import ROOT, role_sources
from tests.support.host_variables import add_vault
from tests.support.init_arguments import ZONES, arguments
from tests.support.loaded_ansible import playbook
from tests.support.plays import play_calling
from tests.support.role_modules import load

HOST = load("verify", "verify_host")
DOCKERFILES = {
    "app": "app/Dockerfile",
    "edge": "roles/edge/files/image/Dockerfile",
    "redis_node": "roles/redis_node/files/image/Dockerfile",
}
COMPOSE = sorted(ROOT.glob("roles/*/templates/*.yaml.j2"))
#: Short-lived containers, and the rules from which they are exempt.
ROOT_READS = {"runs as root"}  # these containers read files that only root can read
EXEMPT = {
    "edge/tasks/configure.yml": ROOT_READS,
    "exporters/tasks/containers.yml": ROOT_READS,
    "monitoring/templates/holdfast.j2": ROOT_READS,
}


@pytest.fixture(scope="module")
def inventory(tmp_path_factory) -> Path:
    place = tmp_path_factory.mktemp("defaults") / "mine"
    assert init.main(arguments(place, ZONES), "init") == 0
    add_vault(place)
    return place


def host(**attributes):
    made = HOST.Host.__new__(HOST.Host)
    vars(made).update(attributes)
    return made


def faults(user, mounts, **given) -> set[str]:
    """The checklist's findings for a container with these `docker inspect` values."""
    inspected = {
        "Name": "/it",
        "Config": {"User": user},
        "HostConfig": given,
        "Mounts": [{"Source": mount} for mount in mounts],
    }
    checker = host(containers=[inspected])
    return {
        fault
        for passed, output in (checker.privileges(), checker.limits())
        if not passed
        for fault in output.removeprefix("it: ").split(", ")
    }


def service_faults(service) -> set[str]:
    limits = service.get("deploy", {}).get("resources", {}).get("limits", {})
    image_user = re.findall(r"^USER (\S+)", (ROOT / DOCKERFILES[service["image"]]).read_text(), re.M)[-1]
    return faults(
        service.get("user", image_user),
        service.get("volumes", []),
        ReadonlyRootfs=service.get("read_only"),
        CapDrop=service.get("cap_drop"),
        SecurityOpt=service.get("security_opt"),
        Privileged=service.get("privileged"),
        Memory=limits.get("memory"),
        NanoCpus=float(limits.get("cpus", 0)),
        PidsLimit=limits.get("pids"),
    )


def run_faults(command: str) -> set[str]:
    def values(option):
        return re.findall(rf"""--{option}(?:=|["', ]+)f?["']?([^\s"',]*)""", command)

    return faults(
        (values("user") or ["the image's"])[0],
        values("volume"),
        ReadonlyRootfs="--read-only" in command,
        CapDrop=values("cap-drop"),
        SecurityOpt=values("security-opt"),
        Privileged="--privileged" in command,
        Memory=values("memory"),
        NanoCpus=values("cpus"),
        PidsLimit=values("pids-limit"),
    )


def commands(document):
    """Yield the strings of parsed YAML, each on one line with its task's vars.

    An argument list counts as one string.
    """
    if isinstance(document, dict):
        yield from (f"{text} {document.get('vars', '')}" for text in commands(list(document.values())))
    elif isinstance(document, list) and document[:2] != ["docker", "run"]:
        for value in document:
            yield from commands(value)
    else:
        yield " ".join(str(document).split())


def unwrapped(path: Path) -> str:
    """The file's text. In YAML and Python, each string or statement is on one line, however the source wraps it."""
    text = path.read_text()
    if path.suffix == ".yml":
        return "\n\n".join(commands(role_sources.load(path)))
    if path.suffix == ".py" or text.startswith("#!/usr/bin/python3"):
        return ast.unparse(ast.parse(text))
    return text


def docker_runs():
    """Yield (file, command) for each `docker run` in the roles, with the option lists that it references appended."""
    for path in sorted(ROOT.glob("roles/*/*/**/*")):
        if path.is_file() and path.suffix != ".pyc" and re.search(r"docker\W+run\b", path.read_text()):
            name = path.relative_to(ROOT / "roles")
            text = unwrapped(path).replace("self.wanted['container']", "__restore_container")
            own = ROOT / "roles" / name.parts[0] / "vars/main.yml"
            for found in re.finditer(r"""docker["', ]+run["', ]+--.*(?:\n.+){0,2}""", text):
                lists = role_sources.load(own) if own.exists() else {}
                yield (
                    str(name),
                    " ".join([found[0], *(str(lists.get(word, "")) for word in re.findall(r"__\w+", found[0]))]),
                )


def test_every_compose_service_meets_the_container_rules(inventory, tmp_path):
    (tmp_path / "group_vars").symlink_to(ROOT / "playbooks/group_vars")
    for source in COMPOSE:  # copy each role, and replace its tasks with one that renders its Compose file
        role = tmp_path / "roles" / source.parts[-3]
        shutil.copytree(
            source.parents[1], role, ignore=shutil.ignore_patterns("tasks", "argument_specs.yml", "handlers")
        )
        (role / "tasks").mkdir()
        (role / "tasks/main.yml").write_text(
            json.dumps([{"template": {"src": source.name, "dest": f"{tmp_path}/{source.stem}"}}])
        )
    (tmp_path / "render.yml").write_text(
        json.dumps([{"hosts": "operations", "connection": "local", "roles": [s.parts[-3] for s in COMPOSE]}])
    )
    # normally computed on the host
    found = {name: "0" for source in COMPOSE for name in re.findall(r"__\w+_hash", source.read_text())}
    found |= {"images_locked": {name: name for name in DOCKERFILES}, "__redis_node_deployed": {}}
    done = playbook(tmp_path / "render.yml", "-i", inventory, "-e", json.dumps(found))
    assert done.returncode == 0, done.stdout + done.stderr
    services = {
        name: one for s in COMPOSE for name, one in yaml.safe_load((tmp_path / s.stem).read_text())["services"].items()
    }
    assert {"app_cp_1", "backup_db_g1", "db_g1", "edge", "metrics"} <= set(services)
    assert {name: wrong for name, service in services.items() if (wrong := service_faults(service))} == {}
    assert len(service_faults({"image": "app", "user": "0"})) == 7, (
        "control: an unconfined service must break every rule"
    )


def test_every_docker_run_meets_the_container_rules():
    found = [(name, run_faults(command)) for name, command in docker_runs()]
    assert [(name, wrong) for name, wrong in found if wrong != EXEMPT.get(name, set())] == []
    assert {name for name, _ in found} > set(EXEMPT) | {"restore/tasks/build.yml", "backup/files/holdfast-backup-keep"}
    assert len(run_faults("docker run --rm --user 0 image")) == 7, (
        "control: an unconfined container must break every rule"
    )


@pytest.mark.parametrize(
    ("given", "code", "verdict"),
    [({}, 0, "WARN"), ({"verify_strict": True}, 2, "FAIL")],
    ids=["defaults", "strict"],
)
def test_features_that_init_does_not_configure_only_warn(inventory, tmp_path, given, code, verdict):
    """Runs the real report play on the findings of a monitor without receivers or a heartbeat."""
    unset = {"Alerts are defined and delivered": "Monitoring", "Health is watched from outside": "High availability"}
    items = [{"section": section, "item": item, "passed": False, "evidence": "none"} for item, section in unset.items()]
    (tmp_path / "playbooks").mkdir()
    (tmp_path / "playbooks/group_vars").symlink_to(ROOT / "playbooks/group_vars")
    (tmp_path / "runbooks").mkdir()  # use one small runbook, because the shipped ones take seconds to parse
    (tmp_path / "runbooks/README.md").write_text("| it burns | `fire.yml` |\n")
    (tmp_path / "runbooks/fire.yml").write_text("- hosts: all\n")
    report = play_calling("playbooks/verify.yml", "verify", "report")
    (tmp_path / "playbooks/verify.yml").write_text(json.dumps([report]))
    given = given | {"__verify_items": items, "evidence_directory": str(tmp_path)}
    done = playbook(tmp_path / "playbooks/verify.yml", "-i", inventory, "-e", json.dumps(given))
    assert done.returncode == code, done.stdout + done.stderr
    rows = json.loads((tmp_path / "verify.json").read_text())["items"]
    assert {row["item"]: row["verdict"] for row in rows if row["verdict"] != "PASS"} == dict.fromkeys(
        [*unset, "A failover was proven within 90 days"], verdict
    )


def test_a_real_failure_is_not_downgraded_to_a_warning(tmp_path):
    (tmp_path / "1-dr_failover").mkdir()
    (tmp_path / "1-dr_failover/record.json").write_text('{"drill": true, "verdict": "failed"}')
    item = {"section": "Security", "item": "x", "passed": False, "evidence": ""}
    reports = [
        {"host": "a", "items": [item | {"pending": True}, checklist.drill_item(str(tmp_path), 0, True)]},
        {"host": "b", "items": [item]},
    ]
    assert [row["verdict"] for row in checklist.verdicts(reports, {}, strict=False)] == ["FAIL", "FAIL"]


@pytest.mark.parametrize(
    ("name", "verdicts"),
    [("The clock is kept", ["ACCEPTED"]), ("The clock is synchronized", ["ACCEPTED"]), ("The clock", ["FAIL", "FAIL"])],
    ids=["released ID", "title", "unknown"],
)
def test_an_item_is_waived_by_its_id_or_its_title(name, verdicts):
    reports = [
        {
            "host": "a",
            "items": [{"section": "Configuration", "item": "The clock is kept", "passed": False, "evidence": ""}],
        }
    ]
    rows = checklist.verdicts(reports, {name: "no NTP here"})
    assert [row["verdict"] for row in rows] == verdicts and rows[0]["item"] == "The clock is kept"


def test_an_operator_supplied_certificate_is_checked_for_expiry(tmp_path, monkeypatch):
    monkeypatch.setattr(HOST, "HOLDFAST", tmp_path)
    for folder, days, passed in (("tls/edge", 80, True), ("edge/given", 2, False)):
        (tmp_path / folder).mkdir(parents=True)
        make = f"openssl req -x509 -newkey ed25519 -nodes -subj /CN=x -days {days} -keyout tls.key -out tls.crt"
        subprocess.run(make.split(), cwd=tmp_path / folder, check=True, capture_output=True)
        verdict, evidence = host().certificates()
        assert verdict is passed and folder in evidence
