"""Controller-only and skipped tasks run without a worker process, with the same results as under Ansible's linear
strategy.
"""

import os
import re
import subprocess

from tests.support import ROOT

PLAY = """
- hosts: all
  gather_facts: false
  vars: {shared: []}
  tasks:
    - ansible.builtin.debug: {msg: "process {{ lookup('ansible.builtin.pipe', 'echo $PPID') }}"}
    - ansible.builtin.set_fact: {"of_{{ item }}": "{% set _ = shared.append(item) %}{{ shared }}"}
      loop: ["{{ inventory_hostname }}", all]
    - no_log: "{{ inventory_hostname == 'one' }}"
      block:
        - ansible.builtin.assert: {that: false, fail_msg: "secret of {{ inventory_hostname }}"}
      rescue:
        - ansible.builtin.debug: {msg: "{{ [of_one | default(0), of_two | default(0), of_all, shared] | string }}"}
    - ansible.builtin.command: echo ran
      when: inventory_hostname == 'two'
      register: asked
    - ansible.builtin.debug: {msg: "{{ asked.stdout | default(asked) }}"}
    - ansible.builtin.command: echo ran
      when: no_such_switch
      ignore_errors: true
    - ansible.builtin.fail: {msg: "{{ not_there }}"}
      when: inventory_hostname == 'two'
"""


def test_output_matches_the_linear_strategy_and_no_state_leaks_between_hosts(tmp_path):
    (tmp_path / "play.yml").write_text(PLAY)
    command = [ROOT / ".venv/bin/ansible-playbook", "-i", "one,two", "-c", "local", "--forks=1", tmp_path / "play.yml"]
    outputs = []
    for strategy, processes in (("linear", 2), ("mitogen_linear", 1)):
        done = subprocess.run(
            command, cwd=ROOT, env=os.environ | {"ANSIBLE_STRATEGY": strategy}, capture_output=True, text=True
        )
        assert done.returncode == 2 and len(set(re.findall(r"process \d+", done.stdout))) == processes, (
            done.stdout + done.stderr
        )
        outputs.append(sorted(re.sub(r"process \d+", "", done.stdout).splitlines()))
    assert outputs[0] == outputs[1]
    assert "secret of two" in done.stdout and "'not_there' is undefined" in done.stdout


def test_throttle_applies_with_more_forks_than_hosts(tmp_path):
    alone = f"mkdir {tmp_path}/taken && sleep 0.3 && rmdir {tmp_path}/taken"
    (tmp_path / "play.yml").write_text(
        f"- hosts: all\n  tasks: [ansible.builtin.ping: , {{shell: {alone}, throttle: 1}}]"
    )
    command = [ROOT / ".venv/bin/ansible-playbook", "-i", "one,two,three", "-c", "local", tmp_path / "play.yml"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    assert done.returncode == 0 and done.stdout.count("changed=1") == 3, done.stdout + done.stderr
