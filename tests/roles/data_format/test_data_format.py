"""The real plays that detect and switch the data format.

Each host is a directory, from which a fake `docker` reads its state.
"""

import json
import os
import re
import shutil
from pathlib import Path

import pytest
import yaml
from holdfast_ops.rollout import data_format

from tests.support import ROOT
from tests.support.containers import redis_cli
from tests.support.loaded_ansible import playbook
from tests.support.plays import LOCAL, entry_point, run_play, task_file
from tests.support.programs import succeeded
from tests.support.redis_tasks import running_node
from tests.support.role_modules import copy_common, copy_role, load, use_host_root
from tests.support.stubs import Call, Reply, Stub

EMPTY = {"stored": 1, "deployed": False, "recovering": False}
OLD, SWITCHED, REBUILT = (
    EMPTY | {"deployed": True},
    EMPTY | {"deployed": True, "stored": 2},
    EMPTY | {"deployed": True, "recovering": True},
)


@pytest.mark.parametrize(
    ("hosts", "complete", "recorded", "wanted"),
    [
        pytest.param([EMPTY, EMPTY], True, 1, 2, id="new"),
        pytest.param([OLD, OLD], True, 1, 1, id="upgraded"),
        pytest.param([OLD, EMPTY], True, 1, 1, id="upgraded, and a host was replaced"),
        pytest.param([OLD, OLD], True, 2, 1, id="another deployment's lock file"),
        pytest.param([EMPTY], False, 1, 1, id="the other hosts are down"),
        pytest.param([EMPTY], False, 2, 2, id="the other hosts are down, after the switch"),
        pytest.param([SWITCHED, OLD, EMPTY], True, 1, 2, id="switched, with a stale lock file"),
        pytest.param([REBUILT, EMPTY], True, 1, 1, id="recovery of format 1"),
        pytest.param([REBUILT, EMPTY], True, 2, 2, id="recovery of a backup from before the switch"),
        pytest.param([REBUILT | {"stored": 2}], True, 1, 2, id="recovery of format 2, with a stale lock file"),
    ],
)
def test_the_data_format_is_derived_from_the_hosts_and_the_lock_file(hosts, complete, recorded, wanted):
    assert data_format.data_format_of(hosts, complete, recorded) == wanted


def test_the_survey_asks_a_real_node_about_its_acl_and_index(tmp_path, monkeypatch):
    module = load("_common", "data_format_host")
    monkeypatch.setattr(module, "EDGE_FILE", ROOT / "roles/edge/templates/haproxy.cfg.j2")
    rules = re.search(r"(?m)^user service .*}} (.*)", (ROOT / "roles/redis_node/templates/users.acl.j2").read_text())[
        1
    ].split()
    with running_node(tmp_path / "node") as node:
        port = node.get_connection_kwargs()["port"]
        Stub(tmp_path / "docker", {"ps *": "app_cp_1 2", "exec db_g1 *": redis_cli(port), "exec app_cp_1 *health*": ""})
        monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
        node.execute_command("ACL", "SETUSER", "service", *rules, "-zadd")
        before = module.survey(["db_g1"])
        node.execute_command("ACL", "SETUSER", "service", *rules)
        node.hset("holdfast:cp", "index", "complete")
        after = module.survey(["db_g1"])
    assert [text.split()[0] for text in before["obstacles"] + before["pending"]] == ["db_g1", "app_cp_1", "db_g1"]
    assert [text.split()[0] for text in after["obstacles"] + after["pending"]] == ["app_cp_1"]


IMAGES = {
    name: f"192.0.2.9:5000/holdfast/app@sha256:{digit * 64}"
    for name, digit in (("old", "a"), ("new", "b"), ("tfstate", "c"))
}


def deployed(call: Call, key: str) -> str:
    """A value from the Compose file of the calling host, or an empty string."""
    file = Path(call.env["HOST_ROOT"], "opt/holdfast/app.yaml")
    found = file.exists() and re.search(rf'(?m)^  {key}: "?([^"\n]*)', file.read_text())
    return found[1] if found else ""


DOCKER = {
    f"image inspect * {IMAGES['new']}": '{"io.holdfast.data-format":"2"}',
    f"image inspect * {IMAGES['tfstate']}": '{"io.holdfast.data-format":"2","io.holdfast.tfstate":"1"}',
    "image inspect *": "null",
    "image tag *": "",
    "ps *data-format*": lambda call: Path(call.env["HOST_ROOT"], "containers").read_text(),
    "ps *": lambda call: f"app_cp_1 {deployed(call, 'image')} {deployed(call, 'RELEASE')}",
    "exec db_* dryrun *": "OK",
    "exec db_* role": "master",
    "exec app_*health*": lambda call: '{"data_format":2}' if deployed(call, "DATA_FORMAT") == "2" else Reply(code=1),
    "exec db_* hget *": lambda call: "complete" if deployed(call, "DATA_FORMAT") else Reply(code=1),
    "exec db_* hmget holdfast:guard *": "",
}
#: Role app's tasks, except those that need Docker or root.
CONFIGURE = [
    {"ansible.builtin.import_tasks": "compatible.yml"},
    {"ansible.builtin.assert": {"that": "inventory_hostname != breaks | default('')"}},
    {"ansible.builtin.template": {"src": "app.yaml.j2", "dest": "{{ host_root }}/opt/holdfast/app.yaml"}},
]
DETECT = {"hosts": "zones", "gather_facts": False, "any_errors_fatal": True, "tasks": [task_file("detect_data_format")]}


class Deployment:
    def __init__(self, place: Path) -> None:
        self.place, self.lock = place, place / "prod/versions.lock.yml"
        for role in ("app", "data_format", "drill", "region"):
            shutil.copytree(ROOT / "roles" / role, place / "roles" / role)
        copy_common(place / "roles")
        for module in place.glob("roles/*/library/data_format_host.py"):
            use_host_root(module)
        version = place / "roles/app/tasks/version.yml"
        version.write_text(json.dumps(yaml.safe_load(version.read_text())).replace("cat /", "cat {{ host_root }}/"))
        (place / "roles/app/tasks/main.yml").write_text(json.dumps(CONFIGURE))
        for entry in ("app/tasks/ready", "drill/tasks/credentials", "drill/tasks/client", "region/tasks/recorded"):
            (place / f"roles/{entry}.yml").write_text("[]")
        (place / "runbooks").mkdir()
        (place / "runbooks/group_vars").symlink_to(ROOT / "playbooks/group_vars")
        Stub(place / "docker", DOCKER)
        copy_role(place, "edge", skip=("main",))  # in case a runbook that should be refused gets that far
        copy_role(place, "safeguards", skip=("compare", "begin", "end"))
        copy_role(place, "docker_engine", moved=("/opt/",))
        project = {"tasks": [entry_point("docker_engine", "compose_project")]}
        succeeded(run_play(place, project, variables={"docker_engine_compose_files": ["app.yaml"]}))
        self.hosts = {name: {"zone": name, "address": f"192.0.2.{number}"} for number, name in enumerate("abc", 1)}
        for name in self.hosts:
            shutil.copytree(place / "opt", place / name / "opt")
            (place / name / "etc/holdfast/edge").mkdir(parents=True)
            shutil.copy(ROOT / "roles/edge/templates/haproxy.cfg.j2", place / name / "etc/holdfast/edge/haproxy.cfg")
            (place / name / "containers").write_text("app_cp_1 2\napp_replicate 2\nbackup_db_g1 2\nedge \n")
        self.lock.parent.mkdir()

    def run(self, name: str, plays: list[dict], *options: str, image: str = "new", **given) -> tuple[int, str]:
        secrets = {f"vault_{name}": name * 4 for name in ("app_secret_key", "redis_node_service_password")}
        secrets["vault_app_api_tokens"] = [
            {"name": r, "role": r, "sha256": str(n) * 64} for n, r in enumerate(("read", "write", "admin"))
        ]
        variables = (
            LOCAL | secrets | {"vault_app_secret_key_previous": "", "ansible_become": False, "app_image": IMAGES[image]}
        )
        variables |= {
            "host_root": f"{self.place}/{{{{ inventory_hostname }}}}",
            "production_state_dir": str(self.place / "state"),
        }
        variables["evidence_lock_file"] = "{{ host_root }}/etc/holdfast/runbook.lock"
        groups = {"zones": {"children": {"region_east": {"hosts": self.hosts}}}, "operations": {"hosts": {"a": {}}}}
        (self.place / "prod/hosts.yml").write_text(json.dumps({"all": {"vars": variables, "children": groups}}))
        environment = {"HOST_ROOT": "{{ host_root }}", "PATH": f"{self.place}:{os.environ['PATH']}"}
        (file := self.place / f"runbooks/{name}.yml").write_text(
            yaml.dump([play | {"environment": environment} for play in plays])
        )
        if name == "site":
            file = file.rename(self.place / "site.yml")
            if not (self.place / "group_vars").exists():
                (self.place / "group_vars").symlink_to(ROOT / "playbooks/group_vars")
        arguments = ["-i", self.place / "prod", "-e", json.dumps(given), *options]
        done = playbook(file, *arguments, ANSIBLE_ROLES_PATH=f"{self.place}/roles:{ROOT}/roles")
        return done.returncode, done.stdout + done.stderr

    def site(self, *options: str, detect: bool = True, **given) -> tuple[int, str]:
        deploy = {
            "hosts": "zones",
            "gather_facts": False,
            "tasks": [{"ansible.builtin.import_role": {"name": "app", "rolespec_validate": False}}],
        }
        return self.run("site", [DETECT] * detect + [deploy], *options, **given)

    def switch(self, *options: str, **given) -> tuple[int, str]:
        plays = yaml.safe_load((ROOT / "runbooks/switch_format.yml").read_text())
        return self.run(
            "switch_format", plays, *options, **{"reason": "a test of the switch"} | given, confirm="switch"
        )

    def formats(self) -> list[int]:
        """The DATA_FORMAT in each host's Compose file."""
        files = [yaml.safe_load((self.place / name / "opt/holdfast/app.yaml").read_text()) for name in self.hosts]
        return [int(file["services"]["app_replicate"]["environment"].get("DATA_FORMAT", 1)) for file in files]

    def recorded(self) -> int:
        return (
            yaml.safe_load(self.lock.read_text())["versions"]["vars"].get("data_format", 1) if self.lock.exists() else 1
        )


def passes(result: tuple[int, str]) -> str:
    assert result[0] == 0, result[1][-5000:]
    return result[1]


@pytest.mark.parametrize(
    ("image", "data_format", "limited", "hint"),
    [
        ("old", 1, [], ""),
        ("old", 2, [], "holdfast-deploy images"),
        ("old", 1, ["billing"], "token revoke"),
        ("new", 2, ["billing"], ""),
    ],
)
def test_an_old_image_is_refused_with_format_2_or_prefix_tokens(
    tmp_path, monkeypatch, image, data_format, limited, hint
):
    Stub(tmp_path / "docker", DOCKER)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    refusal = load("_common", "data_format_host").refusal(IMAGES[image], data_format, limited)
    assert hint in refusal and bool(refusal) == bool(hint)


def test_the_tfstate_backend_needs_an_image_with_the_tfstate_label(monkeypatch):
    module = load("_common", "data_format_host")
    labels = dict(re.findall(r'(io\.holdfast\.\S+)="(.*)"', (ROOT / "app/Dockerfile").read_text()))
    monkeypatch.setattr(module, "docker", lambda *_: json.dumps(labels))
    assert not module.refusal("image", 2, [], tfstate=True)
    del labels["io.holdfast.tfstate"]
    assert "app_tfstate" in module.refusal("image", 2, [], tfstate=True)


@pytest.mark.long
@pytest.mark.parametrize("role", ["app", "versions"])
def test_preflight_refuses_settings_that_were_rolled_back(tmp_path, role):
    def entry(name):
        return {"ansible.builtin.include_role": {"name": role if name == "preflight" else "app", "tasks_from": name}}

    current = {"version": "aaaaaaaa-000000", "since": "1", "settings": {"all": {}}}
    left = {
        "version": "bbbbbbbb-000000",
        "left": {"at": "2", "why": "slow"},
        "settings": {"all": "{{ app_host_version.wanted.settings }}"},
    }
    tasks = [entry("version"), {"ansible.builtin.set_fact": {"versions_known": [left, current]}}, entry("preflight")]
    code, output = Deployment(tmp_path).run("site", [{"hosts": "a", "tasks": tasks}])
    assert code == 2 and left["version"] in output, output[-3000:]


@pytest.mark.long
def test_runbooks_neither_add_nor_remove_the_state_backend(tmp_path):
    def preflight(**given):
        plays = yaml.safe_load((ROOT / "runbooks/roll_back.yml").read_text())
        code, output = hosts.run("roll_back", plays, reason="a test of the rollback", to="bbbbbbbb", **given)
        assert re.findall(r"PLAY \[(\d \w+)", output)[-1] == "2 Preflight", output[-3000:]
        return code, output

    hosts = Deployment(tmp_path)
    passes(hosts.site())
    older = {
        "version": "bbbbbbbb-000000",
        "images": {"app": IMAGES["new"], "edge": "edge"},
        "settings": {"all": {}},
        "since": "1",
    }
    (tmp_path / "prod/tfstate.yml").write_text(json.dumps({"all": {"vars": {"app_tfstate": True}}}))
    code, output = preflight(versions_known=[older])
    assert code != 0 and "holdfast-deploy site" in output and "app_tfstate" in output, output[-3000:]
    passes(hosts.site(image="tfstate"))
    code, output = preflight(versions_known=[older], image="tfstate")
    assert code != 0 and re.search(f"{IMAGES['new']} .*app_tfstate", output), output[-3000:]


@pytest.mark.long
def test_a_new_deployment_gets_format_2_and_refuses_an_older_image(tmp_path):
    new = Deployment(tmp_path)
    passes(new.site())
    assert (new.formats(), new.recorded()) == ([2, 2, 2], 2)
    new.lock.unlink()
    code, output = new.site("--limit=b", detect=False, image="old")
    assert (
        code != 0
        and "holdfast-deploy images" in output
        and IMAGES["old"] not in (tmp_path / "b/opt/holdfast/app.yaml").read_text()
    )


@pytest.mark.long
def test_an_upgraded_deployment_switches_only_through_the_runbook_and_when_ready(tmp_path):
    old = Deployment(tmp_path)
    passes(old.site(detect=False, image="old"))
    limited = [{"name": "billing", "role": "read", "sha256": "0" * 64, "prefixes": ["billing/"]}]
    assert "token revoke" in old.site(image="old", app_api_tokens=limited)[1]
    old.lock.write_text("versions: {vars: {data_format: 2, known: []}}")
    passes(old.site())
    assert (old.formats(), old.recorded()) == ([1, 1, 1], 1)

    containers = tmp_path / "c/containers"
    current = containers.read_text()
    containers.write_text(current.replace("app_replicate 2", "app_replicate "))
    code, output = old.switch()
    assert code != 0 and "app_replicate" in output
    containers.write_text(current)
    reachable, old.hosts["c"] = (
        old.hosts["c"],
        old.hosts["c"] | {"ansible_connection": "ssh", "ansible_host": "127.0.0.1", "ansible_port": 1},
    )
    code, output = old.switch()
    assert code != 0 and "replace_host" in output
    old.hosts["c"] = reachable
    passes(old.switch("--check"))
    assert not list(tmp_path.glob("?/etc/holdfast/data_format")) and old.recorded() == 1

    assert old.switch(breaks="b")[0] != 0
    assert (old.formats(), old.recorded()) == ([2, 1, 1], 2)
    assert old.site("--limit=c", detect=False, image="old")[0] != 0
    passes(old.switch())
    assert old.formats() == [2, 2, 2]

    old.lock.unlink()
    shutil.rmtree(tmp_path / "b/opt/holdfast")
    (tmp_path / "b/opt/holdfast").mkdir()
    (tmp_path / "b/etc/holdfast/data_format").unlink()
    passes(old.site())
    assert (old.formats(), old.recorded()) == ([2, 2, 2], 2)
    assert set(re.findall(r"changed=(\d+)", passes(old.site()))) == {"0"}
