# The playbook of an AWX job template. It clones the inventory, runs holdfast-deploy, and pushes what that has changed.
# Copy it into your project. docs/runners.md describes its variables and credentials.
- name: Run holdfast-deploy
  hosts: localhost
  connection: local
  gather_facts: false
  become: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    job_password_file: "{{ lookup('ansible.builtin.env', 'HOLDFAST_VAULT_PASSWORD_FILE') }}"
  tasks:
    - name: Check the job's variables
      ansible.builtin.assert:
        that:
          - holdfast_repository is defined
          - holdfast_command is defined and holdfast_command is not string
          - job_password_file is file
        fail_msg: >-
          Set holdfast_repository to a Git URL and holdfast_command to a list such as [health, -i, prod], and add a
          credential that sets HOLDFAST_VAULT_PASSWORD_FILE.
        quiet: true

    - name: Warn about cancelling
      ansible.builtin.debug:
        msg: >-
          WARNING: cancelling this job rolls nothing back and pushes nothing. During a drill, that can leave an outage.
          The command's output appears when it has ended.

    - name: Create a working directory
      ansible.builtin.tempfile:
        state: directory
      register: job_directory

    - name: Clone the inventory
      ansible.builtin.command:  # noqa: command-instead-of-module - the push needs a branch with an upstream
        argv: [git, clone, --, "{{ holdfast_repository }}", "{{ job_directory.path }}"]
      changed_when: false

    # The runner's variables would turn off host key checking, and the host checks and smoke test of `site`.
    - name: Run the command without the runner's Ansible settings
      ansible.builtin.shell:
        cmd: |
          unset "${!ANSIBLE_@}"
          export ANSIBLE_VAULT_PASSWORD_FILE={{ job_password_file | quote }}
          exec holdfast-deploy {{ holdfast_command | map('quote') | join(' ') }} < /dev/null 2>&1
        chdir: "{{ job_directory.path }}"
        executable: /bin/bash
      register: job_command
      changed_when: true
      failed_when: false  # push first: the lock files record rollbacks too

    - name: Show its output
      ansible.builtin.debug:
        var: job_command.stdout_lines

    - name: Commit and push the inventory
      ansible.builtin.shell:
        cmd: |
          set -e
          git add --all
          git diff --cached --quiet && exit
          git config user.name holdfast
          git config user.email holdfast@example.net
          git commit -m {{ ('Run holdfast-deploy ' ~ holdfast_command | first) | quote }}
          git pull --rebase
          git push
        chdir: "{{ job_directory.path }}"
      register: job_push
      changed_when: job_push.stdout != ''

    - name: Remove the working directory
      ansible.builtin.file:
        path: "{{ job_directory.path }}"
        state: absent

    - name: Check the command's exit code
      ansible.builtin.assert:
        that: job_command.rc == 0
        fail_msg: holdfast-deploy exited with {{ job_command.rc }}. See its output above.
        quiet: true
