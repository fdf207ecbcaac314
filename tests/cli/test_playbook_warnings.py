"""`site` keeps Ansible's output in a log, but shows the playbook's warnings."""

from unittest import mock

from holdfast_cli.playbook import Watcher
from plays import run_play


def test_a_warning_is_shown_and_other_messages_are_not(tmp_path):
    messages, step = ['WARNING: "b1" is far away', "a detail"], mock.Mock()
    watcher = Watcher(step)
    for line in run_play(tmp_path, {"tasks": [{"ansible.builtin.debug": {"msg": text}} for text in messages]}).stdout.splitlines():
        watcher.line(line)
    step.echo.assert_called_once_with(messages[0])
