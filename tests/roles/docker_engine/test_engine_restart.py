"""A configuration change restarts Docker on one host at a time, although the play runs on all hosts in parallel."""

import os

from tests.support import ROOT
from tests.support.plays import run_play
from tests.support.programs import succeeded, write_program

PLAY = f"""
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.command: "true"
      notify: Restart the engine
  handlers:
    - ansible.builtin.import_tasks: {ROOT}/roles/docker_engine/handlers/main.yml
"""
#: A stub for systemctl and sleep that logs its start and end. It runs long enough that parallel calls would overlap.
PROGRAM = """#!/bin/sh
[ "$1" != 0 ] || exit 0 # Ansible appends sleep 0 to its commands
echo "begin" >> {place}/events
/bin/sleep 0.5
echo "end" >> {place}/events
"""


def test_docker_restarts_on_one_host_at_a_time(tmp_path):
    for name in ("systemctl", "sleep"):
        write_program(tmp_path / name, PROGRAM.format(place=tmp_path))
    write_program(tmp_path / "docker", "#!/bin/sh\necho 0123456789ab\n")
    succeeded(run_play(tmp_path, PLAY, hosts={"a": {}, "b": {}, "c": {}}, PATH=f"{tmp_path}:{os.environ['PATH']}"))
    events = (tmp_path / "events").read_text().split()
    assert events == ["begin", "end"] * 6, "two steps per host: the restart, and the wait for the service to reconnect"
