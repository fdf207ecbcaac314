# Like start, for an outage: a container that cannot start is a warning, as long as the region can serve without it.
- name: Remove any network isolation
  ansible.builtin.import_role:
    name: firewall
    tasks_from: rejoin

- name: Start the app instances and the edge, each on its own
  ansible.builtin.shell:
    cmd: >-
      set -o pipefail; docker compose config --services | grep -E '^(app_|edge$|failover$)'
      | xargs timeout 60 docker start
    chdir: /opt/holdfast
    executable: /bin/bash
  register: __region_started
  changed_when: true
  failed_when: __region_started.rc not in [0, 123]

- name: Warn about the containers that did not start
  ansible.builtin.debug:
    msg: "WARNING: {{ __region_started.stderr }}"
  when: __region_started.rc != 0

- name: Read which containers run now
  ansible.builtin.import_tasks: check_host.yml

- name: Check that clients could be served
  ansible.builtin.import_tasks: can_serve.yml
  when: not ansible_check_mode
