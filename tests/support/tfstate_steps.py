"""The state backend's acceptance tests, for the lab and for loopback. Each has a key of its own, so any can run alone.

A module that inherits them provides the fixtures `program` and `site`. A site has:

    token, ca_file
    connect()          a socket to an edge, as DNS would choose it
    zone_killed(edge)  a context in which the zone of that (address, port) has no power
    switching_over()   a context that is entered once the active region has stopped serving
    backed_up_time()   a time between all earlier and all later writes
    restore(key, to)   runs restore_key with write=yes, and returns its exit code and output
"""

import json
import re
from pathlib import Path

import pytest

from tests.support.programs import succeeded
from tests.support.service.states import encrypted, typical
from tests.support.tfstate_project import Lossy, Project, Tunnel, proxy


def failed(done, expected: str) -> re.Match:
    output = done.stdout + (done.stderr or "")
    found = re.search(expected, output)
    assert done.returncode == 1 and found, output
    return found


class Steps:
    @pytest.fixture
    def new_project(self, program, site, tmp_path):
        with proxy(Tunnel, connect=site.connect) as tunnel:
            yield Project(program, tmp_path, site, tunnel)

    @pytest.fixture
    def project(self, new_project):
        new_project.init()
        succeeded(new_project.apply(1))
        return new_project

    def test_local_state_can_be_migrated_and_then_applied(self, new_project):
        project = new_project
        succeeded(project.apply(1))
        project.init("-migrate-state")
        for local in project.directory.glob("terraform.tfstate*"):
            local.unlink()
        project.assert_no_changes(1)
        assert project.run("plan", "-detailed-exitcode", "-var=release=2").returncode == 2
        succeeded(project.apply(2))
        project.assert_no_changes(2)

    def test_the_state_lock_blocks_a_concurrent_apply(self, project):
        with project.paused_apply(2) as finish:
            failed(project.apply(3), r"ID=[0-9a-f-]{36}")
            assert not project.started(3)
            succeeded(finish())
        project.assert_no_changes(2)

    def test_an_apply_succeeds_despite_lost_responses(self, project):
        with proxy(Lossy, project=project, lost=set()) as lossy:
            project.init(url=lossy.url)
            lossy.lost.clear()
            succeeded(project.apply(2))
            assert lossy.lost == {"LOCK", "GET", "POST", "UNLOCK"}, lossy.lost
        project.init()
        project.assert_no_changes(2)

    def test_force_unlock_stops_the_former_lock_holder_from_saving_its_state(self, project):
        with project.paused_apply(2) as finish:
            succeeded(project.run("force-unlock", failed(project.apply(3), r"ID=([0-9a-f-]{36})")[1]))
            succeeded(project.apply(3))
            failed(finish(), r"\b409\b")
        assert (project.directory / "errored.tfstate").exists()
        project.assert_no_changes(3)

    def test_a_10_mb_state_can_be_stored_and_edited(self, new_project):
        project = new_project
        # Use a smaller state for Terraform, which indents the JSON and so uploads more bytes.
        state = typical(7_000_000 if Path(project.program).name == "terraform" else 11_000_000)
        (project.directory / "large.json").write_bytes(state)
        project.init()
        succeeded(project.run("state", "push", "large.json"))
        assert (size := len(project.request("GET").content)) >= 10_000_000, size
        succeeded(project.run("state", "rm", "{type}.{name}".format_map(json.loads(state)["resources"][0])))
        assert len(succeeded(project.run("state", "list")).stdout.split()) == len(json.loads(state)["resources"]) - 1

    def test_invalid_requests_are_rejected(self, project):
        state = project.request("GET").content
        for status, method, options in (
            (401, "POST", {"data": state, "auth": ("any", "wrong")}),
            (409, "POST", {"data": state, "params": {"ID": "wrong"}}),
            (400, "LOCK", {"data": "{"}),
            (400, "POST", {"data": state[:-20]}),
            (400, "POST", {"data": state, "headers": {"Content-MD5": "1B2M2Y8AsgTpgAmY7PhCfg=="}}),
            (413, "POST", {"data": encrypted(8 << 20)}),
            (413, "POST", {"data": state + b" " * (16 << 20)}),
        ):
            reply = project.request(method, **options)
            assert reply.status_code == status, (status, reply.text)
        project.assert_no_changes(1)
        project.request("POST", data=state + b" " * (13 << 20)).raise_for_status()
        failed(project.apply(2), r"\b413\b")
        project.request(
            "PUT",
            f"/v1/kv/{project.key}",
            data="text",
            auth=None,
            headers={"Authorization": f"Bearer {project.site.token}"},
        )
        failed(project.apply(2), r"\b400\b")
        assert not project.started(2)

    def test_restore_key_restores_an_earlier_state_only_while_it_is_unlocked(self, project, site):
        project.request("LOCK", json={"ID": "yesterday"}).raise_for_status()
        yesterday, state = site.backed_up_time(), project.request("GET").content
        succeeded(project.run("force-unlock", "yesterday"))
        with project.paused_apply(2) as finish:
            code, output = site.restore(project.key, yesterday)
            assert code != 0 and "force-unlock" in output, output[-4000:]
            succeeded(finish())
        project.assert_no_changes(2)
        code, output = site.restore(project.key, yesterday)
        assert code == 0 and project.request("GET").content == state, output[-4000:]
        project.assert_no_changes(1)

    def test_switchover_during_an_apply(self, project, site):
        with project.paused_apply(2) as finish, site.switching_over():
            succeeded(finish())
            project.assert_no_changes(2)
        project.assert_no_changes(2)

    def test_zone_killed_during_an_apply(self, project, site):
        with project.paused_apply(2) as finish, site.zone_killed(project.tunnel.last_edge):
            succeeded(finish())
            project.assert_no_changes(2)
