"""Passwords with special characters work both in the rendered configuration and when set on a running Redis."""

import shutil
import subprocess
from pathlib import Path

import pytest

from tests.support import redis_tasks
from tests.support.plays import run_play

PASSWORDS = {
    "plain": "9f86d081884c7d659a2feaa0c55ad015",
    "phrase": "correct horse battery staple, 2026 edition",
    "apostrophe": "Don't-forget-the-milk-on-the-way-home",
    "quotes": 'she said "no \\n way" \\ and left',
    "signs": "#a$b%c{d}e;f|g&h<i>j`k*l?m~n!o",
    "letters": "süße Grüße, naïve Façade, 東京の夜",
    "lines": "the first line\nthe second\r\n\tthe third",
}
COMMAND = redis_tasks.task("users", "Set the replication password")["ansible.builtin.command"]


@pytest.fixture(scope="module")
def rendered(tmp_path_factory) -> Path:
    """A directory with <case>.conf from replication.conf.j2, and <case>.sent, the input that users.yml sends to a running node."""
    place = tmp_path_factory.mktemp("passwords")
    tasks = []
    for name, password in PASSWORDS.items():
        given = {"item": {"name": "db_g1"}, "redis_node_replica_password": password}
        source = str(redis_tasks.ROOT / "roles/redis_node/templates/replication.conf.j2")
        tasks += [
            {"ansible.builtin.template": {"src": source, "dest": f"{place}/{name}.conf"}, "vars": given},
            {"ansible.builtin.copy": {"content": COMMAND["stdin"], "dest": f"{place}/{name}.sent"}, "vars": given},
        ]
    done = run_play(place, {"vars": {"redis_node_roles": {"db_g1": "primary"}}, "tasks": tasks})
    assert done.returncode == 0, done.stdout + done.stderr
    return place


@pytest.mark.parametrize("case", PASSWORDS)
def test_the_password_works_at_startup_and_at_runtime(rendered, tmp_path, case):
    with redis_tasks.running_node(tmp_path / "node", "--include", str(rendered / f"{case}.conf")) as client:
        assert client.config_get("masterauth") == {"masterauth": PASSWORDS[case]}
        client.config_set("masterauth", "another")
        program, *arguments = COMMAND["cmd"].partition("}} ")[2].split()
        tool = [shutil.which(program), "-p", str(redis_tasks.port_of(client)), *arguments]
        sent = (rendered / f"{case}.sent").read_bytes() + (b"" if COMMAND.get("stdin_add_newline") is False else b"\n")
        result = subprocess.run(tool, input=sent, capture_output=True, check=True)
        assert result.stdout.strip() == b"OK"
        assert client.config_get("masterauth") == {"masterauth": PASSWORDS[case]}


def test_passwords_that_need_no_quotes_stay_unquoted(rendered):
    assert (rendered / "plain.conf").read_text().endswith(f"\nmasterauth {PASSWORDS['plain']}\n")
    assert (rendered / "signs.conf").read_text().endswith(f"\nmasterauth {PASSWORDS['signs']}\n")
