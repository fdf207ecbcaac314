"""The action host_files, compared with the builtin modules that it stands in for."""

import base64
import re
from pathlib import Path

import pytest

from tests.support.plays import run_play
from tests.support.programs import succeeded

TEMPLATE = "# {{ ansible_managed }}\n{% if true %}\n{{ 'a\\tb' }} \\1 é {{ item }}\n{% endif %}\n\n"
OLD_SECRET, SECRET = "the-former-password", "the-current-password"


def run(place: Path, tasks: list[dict], *options: str, **environment: str):
    return run_play(place, {"roles": ["_common"], "tasks": tasks}, *options, variables={"word": SECRET}, **environment)


def write(*files: dict) -> dict:
    return {"host_files": {"files": files}}


def changes(done) -> int:
    succeeded(done)
    return int(re.findall(r"changed=(\d+)", done.stdout)[-1])


def tree(root: Path) -> dict[str, tuple]:
    return {
        str(path.relative_to(root)): (found.st_mode, found.st_uid, found.st_gid, path.is_file() and path.read_bytes())
        for path in root.rglob("*")
        if (found := path.lstat())
    }


def used_host(root: Path) -> list[dict]:
    """Fill `root` with files that differ in every way. Returns the entries that put them right."""
    (root / "real").mkdir(parents=True)
    for name in ("content", "mode", "kept", "removed"):
        (root / name).write_text("old")
    (root / "link").symlink_to("kept")
    (root / "linked").symlink_to("real")
    (root.parent / "source").write_text(TEMPLATE)
    return [
        {"directory": f"{root}/a/b", "mode": "0750"},
        {"directory": f"{root}/linked", "mode": "0700"},
        {"dest": f"{root}/a/b/{{{{ item }}}}", "template": "source", "mode": "0640", "loop": "{{ [1, 2] }}"},
        {"dest": f"{root}/copied", "src": "source", "mode": "0755"},
        {"dest": f"{root}/content", "content": "{{ {'a': 1} | to_nice_json }}\n", "mode": "0400"},
        {"dest": f"{root}/remote", "remote_src": f"{root}/content", "mode": "0400"},
        {"dest": f"{root}/mode", "content": "old", "mode": "0600"},
        {"dest": f"{root}/link", "content": "old", "mode": "0600"},
        {"dest": f"{root}/kept", "content": "new", "mode": "0600", "force": False},
        {"dest": f"{root}/skipped", "content": "{{ undefined_name }}", "mode": "0600", "when": "1 > 2"},
        {"absent": f"{root}/removed"},
    ]


def builtin_task(entry: dict) -> dict:
    task = {key: entry.pop(key) for key in ("loop", "when") if key in entry}
    for state in entry.keys() & {"directory", "absent"}:
        return task | {"ansible.builtin.file": {"path": entry.pop(state), "state": state} | entry}
    if "template" in entry:
        return task | {"ansible.builtin.template": {"src": entry.pop("template")} | entry}
    if "remote_src" in entry:
        entry |= {"src": entry["remote_src"], "remote_src": True}
    return task | {"ansible.builtin.copy": entry}


def test_it_writes_what_the_builtin_modules_write_and_then_nothing(tmp_path):
    ours = write(*used_host(tmp_path / "ours"))
    succeeded(run(tmp_path, [builtin_task(entry) for entry in used_host(tmp_path / "builtin")]))
    assert changes(run(tmp_path, [ours, ours])) == 1
    assert tree(tmp_path / "ours") == tree(tmp_path / "builtin")


def test_check_mode_shows_each_difference_and_changes_nothing(tmp_path):
    task, before = write(*used_host(tmp_path / "host")), tree(tmp_path / "host")
    done = run(tmp_path, [task], "--check", "--diff")
    assert changes(done) == 1
    assert tree(tmp_path / "host") == before
    named = set(re.findall(rf"{tmp_path}/host/(\S+)", done.stdout))
    assert named == {"a/b", "a/b/1", "a/b/2", "linked", "copied", "content", "remote", "mode", "link", "removed"}


@pytest.mark.root
def test_an_entry_overrides_the_owner_of_the_task(tmp_path):
    files = [{"directory": f"{tmp_path}/a"}, {"dest": f"{tmp_path}/b", "content": "", "mode": "0400", "owner": "3"}]
    succeeded(run(tmp_path, [{"host_files": {"owner": "1", "group": "2", "files": files}}]))
    assert [tree(tmp_path)[name][1:3] for name in "ab"] == [(1, 2), (3, 2)]


def test_a_rejected_file_stays_as_it_was_and_ends_the_task(tmp_path):
    (host := tmp_path / "host").mkdir()
    (host / "bad").write_text("old")
    entry = {"dest": f"{host}/{{{{ item }}}}", "content": "{{ item }}", "mode": "0644", "loop": ["ok", "bad", "ok2"]}
    done = run(tmp_path, [write(entry | {"validate": "sh -c 'grep ok $0 || ! expr 1000 + 234' %s"})])
    assert done.returncode == 2
    assert '"1234"' in done.stdout, "the checker's output is shown"
    assert {path.name: path.read_text() for path in host.iterdir()} == {"ok": "ok", "bad": "old"}


@pytest.mark.parametrize("strategy", ["linear", "mitogen_linear"])
def test_a_secret_is_never_shown_and_hides_no_other_diff(tmp_path, strategy):
    (tmp_path / "key").write_text(OLD_SECRET)
    secret = {"dest": f"{tmp_path}/key", "content": "{{ word }}", "mode": "0400", "secret": True}
    copied = {"dest": f"{tmp_path}/copy", "remote_src": f"{tmp_path}/key", "mode": "0400"}
    public = {"dest": f"{tmp_path}/public", "content": "visible\n", "mode": "0644"}
    tasks = [write(secret, copied, public), write(secret | {"dest": f"{tmp_path}/missing/key"})]
    done = run(tmp_path, tasks, "--diff", "-vvv", ANSIBLE_STRATEGY=strategy)
    assert done.returncode == 2
    assert (tmp_path / "copy").read_text() == SECRET
    assert "\n+visible\n" in done.stdout
    for hidden in (OLD_SECRET, SECRET, base64.b64encode(SECRET.encode()).decode()):
        assert hidden not in done.stdout + done.stderr


def test_a_mistake_in_any_entry_writes_nothing(tmp_path):
    good = {"dest": f"{tmp_path}/file", "content": "text", "mode": "0644"}
    mistakes = [{"secrte": True}, {"src": "play.yml"}, {"absent": "x"}, {"content": None}, {"content": "{{ nothing }}"}]
    done = run(tmp_path, [write(good, good | mistake) | {"ignore_errors": True} for mistake in mistakes])
    assert f"ignored={len(mistakes)}" in done.stdout
    assert not (tmp_path / "file").exists()
