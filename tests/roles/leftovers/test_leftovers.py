"""Role leftovers never lists anything in use, and removes only items named exactly as listed. `docker` is a stub."""

import fcntl
import json
import os
import time
from pathlib import Path

import pytest

from tests.support.loaded_ansible import playbook
from tests.support.stubs import Stub

ID_FIELDS = {"container": "Id", "volume": "Name", "image": "Id"}


class Host:
    def __init__(self, place: Path) -> None:
        self.place, self.data, self.store = place, place / "redis", place / "backup"
        for name in (
            "redis/db_g1/appendonlydir",
            "redis/db_g9/appendonlydir",
            "redis/db_g1.before-20260501T101500Z-restore_node/appendonlydir",
        ):
            (place / name).mkdir(parents=True)
        for name in (
            "redis/lost+found",
            "redis/.restore/db_g1",
            "backup/db_g1/sets",
            "backup/db_g9/sets",
            "backup/other",
        ):
            (place / name).mkdir(parents=True)
        (self.data / "db_g9/appendonlydir/x").write_bytes(b"x" * 10000)
        os.utime(self.data / "db_g9", (time.time() - 3 * 86400 - 60,) * 2)
        (self.data / "link").symlink_to(self.data / "db_g9")
        self.docker = {
            "container": [
                {
                    "Id": "c1",
                    "Image": "sha256:1",
                    "Mounts": [{"Source": str(self.data / "db_g1")}, {"Source": str(place)}],
                }
            ],
            "volume": [{"Name": "lost", "Mountpoint": str(place / "nowhere"), "CreatedAt": "2026-05-01T10:00:00Z"}],
            "image": [
                {
                    "Id": f"sha256:{n}",
                    "RepoDigests": [f"app@sha256:{n}"],
                    "RepoTags": [],
                    "Size": n,
                    "Created": "2026-05-01T10:00:00.123456789Z",
                }
                for n in (1, 2, 3)
            ],
        }
        rules = {
            "ps --all *": lambda _: self._list("container"),
            "* ls *": lambda call: self._list(call.args[0]),
            "* inspect *": lambda call: self._inspect(call.args[0], set(call.after("inspect"))),
            "volume rm *": "",
            "image rm *": "",
        }
        self.stub = Stub(place / "docker", rules)

    def _list(self, kind: str) -> str:
        return "\n".join(one[ID_FIELDS[kind]] for one in self.docker[kind])

    def _inspect(self, kind: str, names: set[str]) -> str:
        found = [one for one in self.docker[kind] if names & {one[ID_FIELDS[kind]], *one.get("RepoDigests", [])}]
        return json.dumps(found)

    def play(self, *remove: str, check: bool = False) -> tuple[int, str]:
        (self.place / "hosts.yml").write_text(
            "all: {hosts: {here: {ansible_connection: local}, there: {ansible_connection: local}}}\n"
        )
        tasks = "[{ansible.builtin.import_role: {name: leftovers}}]"
        (self.place / "play.yml").write_text(
            f"[{{hosts: here, gather_facts: false, any_errors_fatal: true, tasks: {tasks}}}]\n"
        )
        given = {
            "leftovers_nodes": ["db_g1"],
            "leftovers_images": ["app@sha256:2"],
            "leftovers_data_directory": str(self.data),
            "leftovers_store_directory": str(self.store),
            "ansible_python_interpreter": "{{ ansible_playbook_python }}",
            "remove": remove,
        }
        arguments = [
            self.place / "play.yml",
            "-i",
            self.place / "hosts.yml",
            "-e",
            json.dumps(given),
            *(["--check"] if check else []),
        ]
        done = playbook(*arguments, PATH=f"{self.place}:{os.environ['PATH']}")
        return done.returncode, done.stdout + done.stderr

    def names(self) -> list[str]:
        code, output = self.play()
        assert code == 0, output
        return [
            line.strip().strip('",').split(": ")[0] for line in output.splitlines() if line.strip().startswith('"here ')
        ]

    @property
    def removed(self) -> list[str]:
        return [line.replace(" rm ", " ") for line in self.stub.called("* rm *")]


@pytest.fixture
def host(tmp_path):
    return Host(tmp_path)


@pytest.fixture
def listed(host):
    return [
        f"here directory {host.data}/db_g1.before-20260501T101500Z-restore_node",
        f"here directory {host.data}/db_g9",
        f"here directory {host.data}/.restore/db_g1",
        f"here directory {host.store}/db_g9",
        "here volume lost",
        "here image app@sha256:3",
    ]


def test_unused_data_is_listed_with_size_and_age_but_not_removed(host, listed):
    assert host.names() == listed
    output = host.play()[1]
    assert f"{host.data}/db_g9: data of db_g9, " in output and "KB, 3 days old" in output
    assert "data of db_g1, kept by run 20260501T101500Z-restore_node, " in output
    assert all((host.data / name).is_dir() for name in ("db_g1", "db_g9", "lost+found")) and host.removed == []


def test_only_the_named_items_are_removed(host, listed):
    wanted = [listed[1], listed[4], listed[5]]
    assert host.play(*wanted, check=True)[0] == 0
    assert host.names() == listed
    code, output = host.play(*wanted)
    assert code == 0, output
    assert not (host.data / "db_g9").exists() and host.removed == ["volume lost", "image app@sha256:3"]
    assert (host.data / "db_g1").is_dir() and (host.store / "db_g9").is_dir()
    assert host.names()[:3] == [listed[0], *listed[2:4]]


@pytest.mark.parametrize(
    "wrong",
    [
        "directory {data}/db_g1",
        "here directory {data}/db_g1",
        "here directory {data}",
        "here volume x",
        "db_g9",
        "there volume lost",
    ],
)
def test_one_unlisted_item_cancels_the_whole_removal(host, listed, wrong):
    code, output = host.play(listed[1], wrong.format(data=host.data))
    assert code != 0 and "Nothing was removed." in output, output
    assert (host.data / "db_g9").is_dir() and (host.data / "db_g1").is_dir() and host.removed == []


def test_items_in_use_are_not_listed(host, listed):
    """A mount, a running image and a lock each hide one item. The original list is the control."""
    host.docker["container"].append(
        {"Id": "c2", "Image": "sha256:3", "Mounts": [{"Source": f"{host.data}/db_g9/appendonlydir"}]}
    )
    (host.data / ".restore/.db_g1.restore.lock").touch()
    with (host.data / ".restore/.db_g1.restore.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert host.names() == [listed[0], listed[3], listed[4]]
    assert host.names() == [listed[0], listed[2], listed[3], listed[4]]


def test_staged_data_is_not_listed_while_a_scratch_redis_mounts_it(host, listed):
    """A scratch Redis mounts the whole .restore directory. A mount of the data root does not count as a use."""
    host.docker["container"].append({"Id": "c2", "Image": "sha256:2", "Mounts": [{"Source": f"{host.data}"}]})
    assert listed[2] in host.names()
    host.docker["container"].append({"Id": "c3", "Image": "sha256:2", "Mounts": [{"Source": f"{host.data}/.restore"}]})
    assert host.names() == [name for name in listed if name != listed[2]]
