"""Module tasks run in threads of the main process, and behave as they do in Ansible's own worker processes."""

import os
import re
import signal
import subprocess

from tests.support import ROOT

SAME = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.command: echo process {{ lookup('ansible.builtin.pipe', 'echo $PPID') }}
      register: started
    - ansible.builtin.debug: {var: started.stdout}
    - ansible.builtin.copy:
        content: "{{ inventory_hostname }}"
        dest: "{{ place }}/{{ inventory_hostname }}.{{ item }}"
      loop: [1, 2]
    - ansible.builtin.meta: reset_connection
    - {ansible.builtin.command: "true", retries: 1}
    - ansible.builtin.command: cat {{ place }}/{{ inventory_hostname }}.2
      register: written
    - ansible.builtin.debug: {msg: "{{ inventory_hostname }} wrote {{ written.stdout }}"}
    - block:
        - ansible.builtin.command: test {{ inventory_hostname }} = one
          no_log: true
      rescue:
        - ansible.builtin.file: {path: /no/such/file, state: file}
"""
RENDEZVOUS = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.shell:
        cd {{ place }}; >{{ inventory_hostname }}; timeout 30 sh -c 'until [ -e one -a -e two ]; do sleep .05; done'
    - ansible.builtin.shell: "{{ 'kill -KILL $PPID' if inventory_hostname == 'two' else 'sleep 0.2' }}"
    - ansible.builtin.ping:
"""
EXCLUSIVE = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.ping:
    - ansible.builtin.shell: cd {{ place }}; mkdir taken && sleep 0.3 && rmdir taken
"""
LOOP = """
- hosts: one
  gather_facts: false
  tasks:
    - ansible.builtin.command: "{{ item }}"
      loop: ["cat {{ place }}/gate", "touch {{ place }}/next"]
"""


def command(place, play, *arguments):
    (place / "play.yml").write_text(play)
    # Local hosts with the same interpreter would share one Mitogen process, which runs one module at a time.
    (place / "hosts").write_text(f"one\ntwo ansible_python_interpreter={ROOT}/.venv/bin/python\n")
    return [
        ROOT / ".venv/bin/ansible-playbook",
        "-i",
        place / "hosts",
        "-c",
        "local",
        "-e",
        f"place={place}",
        place / "play.yml",
        *arguments,
    ]


def test_threads_give_the_same_results_as_worker_processes(tmp_path):
    outputs = []
    for strategy, processes in (("linear", 2), ("mitogen_linear", 1)):
        (place := tmp_path / strategy).mkdir()
        environment = os.environ | {"ANSIBLE_STRATEGY": strategy}
        done = subprocess.run(command(place, SAME), cwd=ROOT, env=environment, capture_output=True, text=True)
        assert done.returncode == 2 and len(set(re.findall(r"process \d+", done.stdout))) == processes, (
            done.stdout + done.stderr
        )
        outputs.append(
            sorted(re.findall(r"^(?:ok|changed|fatal): \[\w+\]|^\w+ +: ok=.*|\w+ wrote \w+", done.stdout, re.MULTILINE))
        )
    assert outputs[0] == outputs[1] and "two wrote two" in outputs[1]


def test_runbooks_use_worker_processes(tmp_path):
    (place := tmp_path / "runbooks").mkdir()
    # without the engine, which would refuse a play with no phase
    environment = os.environ | {"ANSIBLE_CALLBACKS_ENABLED": "default"}
    done = subprocess.run(command(place, SAME), cwd=ROOT, env=environment, capture_output=True, text=True)
    assert len(set(re.findall(r"process \d+", done.stdout))) == 2, done.stdout + done.stderr


def test_hosts_work_in_parallel_and_a_lost_one_does_not_affect_the_other(tmp_path):
    done = subprocess.run(command(tmp_path, RENDEZVOUS), cwd=ROOT, capture_output=True, text=True)
    recap = re.findall(r"(\w+) +: ok=(\d) .* unreachable=(\d) +failed=(\d)", done.stdout)
    assert recap == [("one", "3", "0", "0"), ("two", "1", "1", "0")], done.stdout + done.stderr


def test_forks_limits_the_parallel_hosts(tmp_path):
    done = subprocess.run(command(tmp_path, EXCLUSIVE, "--forks=1"), cwd=ROOT, capture_output=True, text=True)
    assert done.returncode == 0 and done.stdout.count("changed=1") == 2, done.stdout + done.stderr


def test_an_interrupted_loop_starts_no_further_item(tmp_path):
    os.mkfifo(gate := tmp_path / "gate")
    with subprocess.Popen(
        command(tmp_path, LOOP), cwd=ROOT, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True
    ) as run:
        with gate.open("w"):  # returns once the first item runs
            run.send_signal(signal.SIGINT)
            assert any("interrupted" in line for line in run.stderr)
        assert run.wait(30) == 99
    assert not (tmp_path / "next").exists()
