"""A configuration change restarts Docker on one host at a time, although the play runs on all hosts in parallel."""

import os
import time

from tests.support import ROOT
from tests.support.plays import run_play
from tests.support.programs import succeeded
from tests.support.stubs import Stub

PLAY = f"""
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.command: "true"
      notify: Restart the engine
  handlers:
    - ansible.builtin.import_tasks: {ROOT}/roles/docker_engine/handlers/main.yml
"""


def test_docker_restarts_on_one_host_at_a_time(tmp_path):
    events = []

    def step(_):
        events.append("begin")
        time.sleep(0.5)  # long enough that parallel calls would overlap
        events.append("end")
        return ""

    Stub(tmp_path / "systemctl", {"restart docker": step})
    Stub(tmp_path / "sleep", {"5": step, "0": ""})  # Ansible appends sleep 0 to its commands
    Stub(tmp_path / "docker", {"ps --quiet": "0123456789ab", "network ls *": ""})
    succeeded(run_play(tmp_path, PLAY, hosts={"a": {}, "b": {}, "c": {}}, PATH=f"{tmp_path}:{os.environ['PATH']}"))
    assert events == ["begin", "end"] * 6, "two steps per host: the restart, and the wait for the service to reconnect"
