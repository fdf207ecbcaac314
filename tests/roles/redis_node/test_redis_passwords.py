"""Passwords with special characters work both in the rendered configuration and when set on a running Redis."""

from pathlib import Path

import pytest

from tests.support import ROOT, redis_tasks
from tests.support.plays import run_play
from tests.support.programs import succeeded

PASSWORDS = {
    "plain": "9f86d081884c7d659a2feaa0c55ad015",
    "phrase": "correct horse battery staple, 2026 edition",
    "apostrophe": "Don't-forget-the-milk-on-the-way-home",
    "quotes": 'she said "no \\n way" \\ and left',
    "signs": "#a$b%c{d}e;f|g&h<i>j`k*l?m~n!o",
    "letters": "süße Grüße, naïve Façade, 東京の夜",
    "lines": "the first line\nthe second\r\n\tthe third",
}


@pytest.fixture(scope="module")
def rendered(tmp_path_factory) -> Path:
    """A directory with <case>.conf from replication.conf.j2."""
    place = tmp_path_factory.mktemp("passwords")
    tasks = []
    for name, password in PASSWORDS.items():
        given = {"item": {"name": "db_g1"}, "redis_node_replica_password": password}
        source = str(ROOT / "roles/redis_node/templates/replication.conf.j2")
        tasks.append({"ansible.builtin.template": {"src": source, "dest": f"{place}/{name}.conf"}, "vars": given})
    done = run_play(place, {"vars": {"redis_node_roles": {"db_g1": "primary"}}, "tasks": tasks})
    assert done.returncode == 0, done.stdout + done.stderr
    return place


@pytest.mark.parametrize("case", PASSWORDS)
def test_the_password_works_at_startup(rendered, tmp_path, case):
    with redis_tasks.running_node(tmp_path / "node", "--include", str(rendered / f"{case}.conf")) as client:
        assert client.config_get("masterauth") == {"masterauth": PASSWORDS[case]}


def test_a_password_with_all_these_characters_can_be_set_at_runtime(tmp_path):
    password = "".join(PASSWORDS.values())
    with redis_tasks.running_node(tmp_path / "node") as client:
        succeeded(redis_tasks.set_passwords(tmp_path, redis_tasks.port_of(client), password))
        assert client.config_get("masterauth") == {"masterauth": password}


def test_passwords_that_need_no_quotes_stay_unquoted(rendered):
    assert (rendered / "plain.conf").read_text().endswith(f"\nmasterauth {PASSWORDS['plain']}\n")
    assert (rendered / "signs.conf").read_text().endswith(f"\nmasterauth {PASSWORDS['signs']}\n")
