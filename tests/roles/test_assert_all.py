"""The action assert_all reports every problem of a list of checks at once."""

import json

import pytest

from tests.support.plays import run_play

CHECKS = [
    {"that": "watts is number", "fail_msg": "watts={{ watts }}"},
    {"that": ["rooms | length > 0", "rooms[0] != 'attic'"], "fail_msg": "rooms={{ rooms | join }}"},
    {"that": "watts < 100", "fail_msg": "too bright", "when": "not outdoors"},
    {"that": "item | length > 20", "fail_msg": "a short password", "loop": "{{ passwords }}"},
]
GOOD = {"watts": 5, "rooms": ["hall"], "outdoors": False, "passwords": ["x" * 21]}


def run(place, checks, **variables):
    play = {"roles": ["_common"], "tasks": [{"assert_all": {"checks": checks}}]}
    return run_play(place, play, "-vvv", variables=GOOD | variables)


def problems(done):
    if done.returncode == 0:
        return []
    result, _ = json.JSONDecoder().raw_decode(done.stdout.partition("FAILED! => ")[2])
    return result["msg"].splitlines()


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({}, []),
        ({"watts": 200, "outdoors": True}, []),
        ({"watts": 200, "rooms": []}, ["rooms=", "too bright"]),
        ({"watts": "many", "rooms": ["attic"]}, ["watts=many", "rooms=attic"]),
        ({"passwords": ["short-secret", "x" * 21, "short-secret-2"]}, ["a short password"]),
    ],
    ids=["good", "skipped", "two problems", "a refused value breaks a later check", "loop"],
)
def test_all_problems_are_reported_without_the_loop_items(tmp_path, variables, expected):
    done = run(tmp_path, CHECKS, **variables)
    assert problems(done) == expected
    assert "short-secret" not in done.stdout + done.stderr


@pytest.mark.parametrize(
    ("check", "cause"),
    [({"that": "volts > 0", "fail_msg": ""}, "volts"), ({"that": "true", "fail_msg": "", "whne": "false"}, "whne")],
    ids=["undefined variable", "misspelt key"],
)
def test_a_check_that_cannot_be_evaluated_fails(tmp_path, check, cause):
    assert cause in " ".join(problems(run(tmp_path, [check])))
