"""A change of the engine's settings restarts it on one host after the other, though the play works on all at once."""

import os

from loaded_ansible import ROOT, playbook
from programs import succeeded, write_program

PLAY = f"""
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.command: "true"
      notify: Restart the engine
  handlers:
    - ansible.builtin.import_tasks: {ROOT}/roles/docker_engine/handlers/main.yml
"""
#: Takes longer than Ansible needs to begin on the next host.
PROGRAM = """#!/bin/sh
[ "$1" != 0 ] || exit 0 # Ansible's own way to end a command
echo "begin" >> {place}/told
/bin/sleep 0.5
echo "end" >> {place}/told
"""


def test_never_two_engines_restart_at_a_time(tmp_path):
    for name in ("systemctl", "sleep"):
        write_program(tmp_path / name, PROGRAM.format(place=tmp_path))
    write_program(tmp_path / "docker", "#!/bin/sh\necho 0123456789ab\n")
    (tmp_path / "play.yml").write_text(PLAY)
    (tmp_path / "hosts.yml").write_text("all: {hosts: {a: , b: , c: }, vars: {ansible_connection: local}}\n")
    succeeded(playbook(tmp_path / "play.yml", "-i", tmp_path / "hosts.yml", PATH=f"{tmp_path}:{os.environ['PATH']}"))
    told = (tmp_path / "told").read_text().split()
    assert told == ["begin", "end"] * 6, "of each host the restart, and the time until the service asks its node again"
