"""playbooks/tokens.yml, alone and beside `site`. Each host is a directory, and has no running container."""

import json
import os
import re
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest
import yaml

from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.plays import LOCAL
from tests.support.programs import succeeded
from tests.support.role_modules import copy_common, copy_role, use_host_root
from tests.support.stubs import Reply, Stub
from tests.support.waiting import wait_for

pytestmark = pytest.mark.long

ROLES = {"a": "read", "b": "write", "c": "admin"}
#: The steps of `site` that concern tokens. It pauses at the step that `pause` names.
SITE = """
- hosts: zones
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: checkout}
    - ansible.builtin.raw: &pause cd {{ playbook_dir }}; touch paused; until test -e resume; do sleep 0.2; done
      run_once: true
      when: pause == 'preflight'
- ansible.builtin.import_playbook: _lock.yml
- hosts: zones
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: deployed}
    - ansible.builtin.raw: *pause
      run_once: true
      when: pause == 'rollout'
    - ansible.builtin.import_role: {name: app, rolespec_validate: false}
    - ansible.builtin.import_role: {name: evidence, tasks_from: unlock_deployment}
"""


class Deployment:
    def __init__(self, place, port, hosts):
        self.place, self.port = place, port
        self.hosts = {name: {"zone": name, "address": "127.0.0.1"} for name in hosts}
        copy_role(place, "app", skip=("install", "run"))
        copy_common(place / "roles")
        use_host_root(place / "roles/app/library/app_tokens.py")
        # The other tasks of these steps need Docker or root.
        for step, part in {"preflight": "tokens_preflight", "configure": "token_file"}.items():
            (place / f"roles/app/tasks/{step}.yml").write_text(f"- ansible.builtin.import_tasks: {part}.yml")
        for name in ("group_vars", "_lock.yml", "_unlock.yml"):
            (place / name).symlink_to(ROOT / "playbooks" / name)
        Stub(place / "docker", {"ps *": lambda call: Reply(code=int(Path(call.env["HOST_ROOT"], "broken").exists()))})
        paths = {"HOST_ROOT": "{{ host_root }}", "PATH": f"{place}:{os.environ['PATH']}"}
        for name, text in {"site": SITE, "tokens": (ROOT / "playbooks/tokens.yml").read_text()}.items():
            plays = [play | {"environment": paths} if "hosts" in play else play for play in yaml.safe_load(text)]
            (place / f"{name}.yml").write_text(yaml.dump(plays))
        for name in self.hosts:
            (place / name / "etc/holdfast/app/secrets").mkdir(parents=True)
        (place / "prod").mkdir()

    def run(self, names, *options, file="tokens.yml"):
        """Deploy a token for each letter of `names`."""
        tokens = [{"name": name, "role": ROLES.get(name, "read"), "sha256": name * 64} for name in names]
        variables = LOCAL | {"ansible_become": False, "ansible_host": "127.0.0.1", "ansible_port": self.port}
        variables |= {"vault_app_api_tokens": tokens, "host_root": f"{self.place}/{{{{ inventory_hostname }}}}"}
        variables["evidence_lock_file"] = "{{ host_root }}/etc/holdfast/runbook.lock"
        groups = {"zones": {"children": {"region_east": {"hosts": self.hosts}}}, "operations": {"hosts": {"two": {}}}}
        (self.place / "prod/hosts.yml").write_text(json.dumps({"all": {"vars": variables, "children": groups}}))
        roles = f"{self.place}/roles:{ROOT}/roles"
        return playbook(self.place / file, "-i", self.place / "prod", *options, ANSIBLE_ROLES_PATH=roles)

    @contextmanager
    def paused_site(self, names, step):
        with ThreadPoolExecutor() as pool:
            site = pool.submit(self.run, names, f"-epause={step}", file="site.yml")
            try:
                wait_for("site pauses", lambda: site.done() or (self.place / "paused").exists(), seconds=300)
                assert not site.done(), site.result().stdout
                yield site
            finally:
                (self.place / "resume").touch()

    def tokens(self):
        files = [self.place / name / "etc/holdfast/app/secrets/api_tokens" for name in self.hosts]
        return ["".join(token["name"] for token in json.loads(file.read_text())) for file in files]


@pytest.fixture
def deployed(tmp_path, ssh):
    made = Deployment(tmp_path, ssh, ["one", "two", "three"])
    succeeded(made.run("abcd", "-epause=never", file="site.yml"))
    assert len(list(tmp_path.glob("*/var/lib/prometheus/node-exporter/*.prom"))) == 3
    return made


def test_missed_hosts_are_named_and_catch_up_in_the_next_run(deployed):
    reachable = deployed.hosts["one"]
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        deployed.hosts["one"] = reachable | {"ansible_connection": "ssh", "ansible_port": closed.getsockname()[1]}
        (deployed.place / "three/broken").touch()
        done = deployed.run("abce")
    assert done.returncode != 0 and "one, three" in done.stdout, done.stdout
    assert deployed.tokens() == ["abcd", "abce", "abce"]
    deployed.hosts["one"] = reachable
    (deployed.place / "three/broken").unlink()
    assert "three, two" in succeeded(deployed.run("abce", "--limit=one")).stdout
    assert succeeded(deployed.run("abce")).stdout.count("changed=0") == 3
    assert "token revoke d" in deployed.run("abcde").stdout
    assert deployed.tokens() == ["abce"] * 3 and not list(deployed.place.glob("*/etc/holdfast/*.lock"))


def test_a_dry_run_and_invalid_tokens_change_nothing(deployed):
    assert succeeded(deployed.run("abc", "--check")).stdout.count("changed=1") == 3
    for arguments in (["ab"], ["abcx"], ["abc", "-eapp_token_rate_limits=fast"]):
        assert deployed.run(*arguments).returncode == 2
    assert deployed.tokens() == ["abcd"] * 3


def test_a_site_that_was_in_preflight_does_not_undo_a_revocation(tmp_path, ssh):
    hosts = Deployment(tmp_path, ssh, ["two"])
    with hosts.paused_site("abcd", "preflight") as site:
        succeeded(hosts.run("abc"))
    assert (site.result().returncode, hosts.tokens()) == (2, ["abc"])


def test_a_site_that_lost_its_lock_does_not_undo_a_revocation(tmp_path, ssh):
    hosts = Deployment(tmp_path, ssh, ["two"])
    with hosts.paused_site("abcd", "rollout") as site:
        refused = hosts.run("abc")
        assert refused.returncode == 2 and not list(tmp_path.glob("two/**/api_tokens"))
        succeeded(hosts.run("abc", "-e", re.findall(r"take_over_lock=\S+", refused.stdout)[0]))
    assert (site.result().returncode, hosts.tokens()) == (2, ["abc"])
