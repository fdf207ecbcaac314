"""What an operator types after -e reaches the runbook as it was meant, or the run is refused with a command that
works.
"""

import itertools
import json
import os
import re
import shlex
import subprocess
import sys

import pytest
from ansible.parsing.splitter import parse_kv
from holdfast.escaping import printable
from holdfast_ops.runbook import arguments, declaration, evidence_text, extra_vars

from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.runbook_stage import RUNBOOK_ARGUMENTS, Stage
from tests.support.runs import Runs

#: A runbook that saves the arguments as a task sees them. It then fails, so that the test can check `reason` during the
#: rollback.
RUNBOOK = """
- name: 1 Open
  hosts: one
  gather_facts: false
  vars: {runbook_arguments: {key: &text {type: text, help: any}, prefix: *text, own: *text}}
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: open}
    - ansible.builtin.copy:
        content: "{{ {'key': key, 'prefix': prefix, 'confirm': confirm, 'other': other} | to_json }}"
        dest: "{{ inventory_dir }}/got"
    - ansible.builtin.import_role: {name: evidence, tasks_from: undo}
      vars: {evidence_undo: [{role: "{{ inventory_dir }}/note", tasks_from: main, vars: {saved: "{{ reason }}"}}]}
    - ansible.builtin.fail:
"""
NOTE = (
    """- ansible.builtin.copy: {content: "{{ [saved, reason, own] | to_json }}", dest: "{{ inventory_dir }}/undone"}"""
)


def as_ansible_reads(words):
    given = {}
    for option, text in itertools.pairwise(words):
        if option == "-e":
            given |= json.loads(text) if text.startswith("{") else parse_kv(text)
    return given


def refusal(runbook, **given):
    file = ROOT / f"runbooks/{runbook}.yml"
    return arguments.refusal([], given, file, declaration.load(file))


def test_free_text_extra_vars_are_not_templated_in_tasks_or_in_the_rollback(tmp_path):
    runs = Runs(tmp_path)
    (tmp_path / "runbooks/move.yml").write_text(RUNBOOK)
    (tmp_path / "note/tasks").mkdir(parents=True)
    (tmp_path / "note/tasks/main.yml").write_text(NOTE)
    (tmp_path / "given.yml").write_text('confirm: "{% if 1 %}x{% endif %}"')
    forms = [
        "-e",
        '{"key": "{{ 7*7 }}"}',
        "-e",
        "{prefix: '{# x #}'}",
        f"-e@{tmp_path}/given.yml",
        "--extra-vars=other={{ 7*7 }}",
    ]
    code, output = runs.run(*forms, "-e", 'own="page shows {{ 7*7 }}"', reason='reason="page shows {{ 7*7 }}"')
    assert code == 2 and runs.records()[0]["reason"] == "page shows {{ 7*7 }}", output
    got = json.loads((tmp_path / "got").read_text())
    assert got == {"key": "{{ 7*7 }}", "prefix": "{# x #}", "confirm": "{% if 1 %}x{% endif %}", "other": 49}
    assert json.loads((tmp_path / "undone").read_text()) == ["page shows {{ 7*7 }}"] * 3


def test_stray_words_are_refused_with_a_command_that_works(tmp_path):
    runs = Runs(tmp_path)
    code, output = runs.run("-e", "ticks=0", reason="reason=disk full")
    assert code == 2 and not runs.records() and not runs.lock(), output
    [line] = [line for line in output.splitlines() if "ansible-playbook" in line]
    done = playbook(*shlex.split(line)[1:])
    assert done.returncode == 0 and runs.records()[0]["reason"] == "disk full", done.stdout + done.stderr


@pytest.mark.parametrize(
    ("typed", "expected"),
    [
        ("-e 'key=cart 17'", {"key": "cart 17"}),
        ("-e 'key=cart id=17 face=cp'", {"key": "cart id=17", "face": "cp"}),
        ("-e reason=two words --check", {"reason": "two words"}),
        ("-e to=west drill=true", {"to": "west", "drill": "true"}),
        (
            "-e 'to=west reason=east is down app_replicas=1'",
            {"to": "west", "reason": "east is down", "app_replicas": "1"},
        ),
        ('''-e "reason=it's down"''', {"reason": "it's down"}),
        ("""-e 'reason=says "no" again'""", {"reason": 'says "no" again'}),
        ("""-e 'key="a{{b"'""", {"key": "a{{b"}),
        ("'-ekey=cart 17'", {"key": "cart 17"}),
        ("'--extra-vars=only=redis, tokens'", {"only": "redis, tokens"}),
    ],
)
def test_holdfast_deploy_prints_the_quoted_command(typed, expected):
    command = [sys.executable, ROOT / "bin/holdfast-deploy", "run", "heal_data", "-i", "none", *shlex.split(typed)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    fixed = shlex.split(done.stdout.partition("holdfast-deploy run heal_data")[2])
    assert done.returncode == 2 and as_ansible_reads(fixed) == expected, done.stdout + done.stderr
    assert extra_vars.corrected(fixed) == fixed and ("--check" in fixed) == ("--check" in typed)


@pytest.mark.parametrize(
    "typed",
    [
        """-e "reason='a test of the lab' host=lab-c1 confirm=lab-c1" -i mine""",
        r"""-e 'reason="says \"no\" id=17" other=1'""",
        "-e 'other={{ 7 * 7 }} key= face=cp'",
        "-e 'key=a=b' runbooks/heal_data.yml",
        "-e '{reason: clients wait}' -e '@my file.yml' -e",
    ],
)
def test_correctly_quoted_arguments_are_unchanged(typed):
    assert extra_vars.corrected(shlex.split(typed)) == shlex.split(typed)


@pytest.mark.parametrize(
    "text", ["east", "cart 17", 'it\'s "x" $HOME; `id`', "AD\\nina@pc", "{{ 7", "a\u202eb\u2028", "ключ"]
)
def test_a_printed_option_survives_the_shell_and_ansible(text):
    option = evidence_text.evidence_option(text, "confirm")
    words = subprocess.run(
        ["sh", "-c", f"printf '%s\\0' -e {option}"], capture_output=True, text=True, check=True
    ).stdout.split("\0")
    assert option.isprintable() and as_ansible_reads(words) == {"confirm": text}


def test_a_key_can_be_pasted_as_compare_prints_it():
    key = "dir\\name \u202e\U000e0001\xa0ключ"
    assert parse_kv(f'key="{printable(key)}"') == {"key": key}


def test_the_plan_shows_no_invisible_character():
    assert evidence_text.evidence_printable([{"key": "ключ\u202e", "keys": 1}]) == [{"key": "ключ\\u202e", "keys": 1}]


@pytest.mark.parametrize(
    ("given", "changed"),
    [
        ({"drill": "Y", "write": 0, "reboot": "On"}, {"drill": "true", "write": "false", "reboot": "true"}),
        ({"drill": "maybe", "write": True, "stage": "{{ Mine }}", "zone": "A"}, {}),
        ({"stage": "USE", "confirm": "USE"}, {"stage": "use", "confirm": "use"}),
        ({"face": "CP", "key": "CP", "confirm": "CP"}, {"face": "cp", "key": "CP", "confirm": "CP"}),
        (
            {"only": "Redis, secret-key tokens", "gone": ["192.0.2.1", "192.0.2.2"]},
            {"only": "redis,secret_key,tokens", "gone": "192.0.2.1,192.0.2.2"},
        ),
        ({"key": 17}, {"key": "17"}),
        ({"mode": "AP"}, {"mode": "ap", "face": "ap"}),
        ({"host": "A1.east.example."}, {"host": "a1.east.example"}),
        ({"host": "b1"}, {"host": "b1.east.example"}),
        ({"out": "192.0.2.2/DB_G2"}, {"out": "b1.east.example/db_g2"}),
        ({"host": "a1"}, {}),  # ambiguous: matches two hosts
    ],
)
def test_common_spellings_are_normalized(given, changed):
    hosts = {
        "a1.east.example": ["192.0.2.1", "a"],
        "b1.east.example": ["192.0.2.2", "b"],
        "a1.west.example": ["192.0.2.3", "d"],
    }
    assert arguments.normalized(given, lambda: hosts, {}) == changed


@pytest.mark.parametrize(
    ("runbook", "given", "named"),
    [
        ("dr_failover", {"dril": "true"}, "-e drill="),
        ("dr_failover", {"Drill": "true"}, "-e drill="),
        ("dr_failover", {"dry_run": "true"}, "--check"),
        ("dr_failover", {"accept-data-loss": "5"}, "-e accept_data_loss="),
        ("dr_failover", {"_raw_params": "drill"}, "NAME=VALUE"),
        ("rotate_secrets", {"onyl": "tokens"}, "-e only="),
        ("rotate_secrets", {"drill": "true"}, "stage"),
        ("heal_data", {"mode": "cp", "face": "ap"}, "-e face=ap"),
        ("restore_region", {"mode": "cp"}, "undo"),
        ("heal_data", {"prefix": "cart:"}, "key"),
        ("heal_data", {"key": ["{{ 7*7 }}"]}, '{"key": '),
        ("deploy", {"version": "3f2a91c2"}, "-e to="),
        ("change_zones", {"hosts": "a1"}, "gone"),
    ],
)
def test_an_argument_that_would_be_ignored_is_refused(runbook, given, named):
    assert named in refusal(runbook, **given)


@pytest.mark.parametrize("runbook", sorted(RUNBOOK_ARGUMENTS))
def test_a_runbook_accepts_its_own_arguments_and_all_project_variables(runbook):
    files = [
        *ROOT.glob("roles/*/defaults/main.yml"),
        *ROOT.glob("playbooks/group_vars/*.yml"),
        *ROOT.glob("inventories/*/group_vars/*/*.yml"),
    ]
    variables = dict.fromkeys((name for file in files for name in re.findall(r"^(\w+):", file.read_text(), re.M)), "x")
    assert refusal(runbook, **variables | RUNBOOK_ARGUMENTS[runbook] | {"drill": "no", "zone": ""}) == ""


@pytest.mark.long
def test_a_shipped_runbook_takes_another_spelling_and_refuses_a_typo(tmp_path):
    stage = Stage(tmp_path)
    done = stage.run("replace_host", host="B1", confirm="B1", reason="INC-4711")
    assert done.code == 0 and done.records[0]["facts"]["replaced"] == "b1", done.output
    refused = stage.run("dr_failover", dril="true")
    assert refused.code == 2 and not refused.called and not refused.records, refused.output


def test_a_host_is_found_by_an_address_that_is_a_template(tmp_path):
    (tmp_path / "runbooks").mkdir()
    (tmp_path / "runbooks/show.yml").write_text(
        "- {hosts: one, tasks: [ansible.builtin.assert: {that: host == 'two' and out == 'one/x'}]}"
    )
    (tmp_path / "hosts.yml").write_text(
        "all: {vars: {net: 127.0.0}, hosts: {one: {zone: a}, two: {ansible_host: '{{ net }}.2'}}}"
    )
    done = playbook(tmp_path / "runbooks/show.yml", "-i", tmp_path / "hosts.yml", "-e", "host=127.0.0.2 out=a/x")
    assert done.returncode == 0, done.stdout + done.stderr


def test_a_key_stays_literal_when_the_user_configures_other_callbacks(tmp_path):
    (tmp_path / "hosts").write_text("[zones]\na1 ansible_connection=local\n")
    key = json.dumps({"key": f"{{{{ lookup('pipe', 'touch {tmp_path}/ran') }}}}"})  # no mode, so the run is refused
    command = [
        sys.executable,
        ROOT / "bin/holdfast-deploy",
        "run",
        "heal_data",
        "-i",
        tmp_path / "hosts",
        "-e",
        key,
        "-e",
        "reason=INC-4711",
    ]
    own = {
        "ANSIBLE_CALLBACKS_ENABLED": "default",
        "ANSIBLE_CALLBACK_PLUGINS": str(tmp_path),
        "ANSIBLE_STRATEGY": "linear",
    }
    done = subprocess.run(
        command, env=os.environ | own, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    assert done.returncode == 2 and "-e mode=cp" in done.stdout and not (tmp_path / "ran").exists(), (
        done.stdout + done.stderr
    )
