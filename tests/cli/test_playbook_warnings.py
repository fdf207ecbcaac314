"""`site` keeps Ansible's output in a log, but shows the playbook's warnings."""

import shutil
from unittest import mock

from holdfast_cli.playbook import Watcher

from tests.support import ROOT
from tests.support.plays import run_play


def test_a_warning_is_shown_and_other_messages_are_not(tmp_path):
    messages, step = ['WARNING: "b1" is far away', "a detail"], mock.Mock()
    watcher = Watcher(step)
    for line in run_play(
        tmp_path, {"tasks": [{"ansible.builtin.debug": {"msg": text}} for text in messages]}
    ).stdout.splitlines():
        watcher.line(line)
    step.echo.assert_called_once_with(messages[0])


def test_a_modules_warning_is_shown_once_and_an_optional_group_is_not(tmp_path):
    (tmp_path / "library").mkdir()
    shutil.copy(ROOT / "tests/cli/samples/warns.py", tmp_path / "library")
    text = "a long warning, " * 20 + "end"
    watcher = Watcher(step := mock.Mock())
    for line in (
        run_play(tmp_path, {"hosts": "all:name_servers", "tasks": [{"warns": {"text": text}}]}).stderr.splitlines() * 2
    ):
        watcher.line(line)
    step.echo.assert_called_once_with(f"WARNING: {text}")
