- name: Find out which containers would be started or replaced
  community.docker.docker_compose_v2:
    project_src: /opt/holdfast
    check_files_existing: false
    services: "{{ app_only or __app_services }}"
    pull: never
    remove_orphans: false
  check_mode: true
  register: __app_plan
  changed_when: __app_plan is changed and ansible_check_mode
  when: not ansible_check_mode or app_image != ''

- name: Have nothing of an interrupted run in the way
  ansible.builtin.include_role: {name: docker_engine, tasks_from: settled}
  when: __app_plan.actions | default([]) | length > 0 and not ansible_check_mode

- name: Start what is new
  when: __app_plan.actions | default([]) | length > 0 and not ansible_check_mode
  block:
    - name: Start one container of each face at a time, healthy before the next
      community.docker.docker_compose_v2:
        project_src: /opt/holdfast
        check_files_existing: false
        services: "{{ item }}"
        dependencies: false
        pull: never
        remove_orphans: false
        wait: true
        wait_timeout: 60
      loop: "{{ [app_only] if app_only else __app_steps }}"
      loop_control:
        label: "{{ item | join(', ') }}"

  rescue:
    - name: Read what the containers said last that did not start
      ansible.builtin.shell:
        executable: /bin/bash
        cmd: >-
          set -o pipefail; docker ps --all --filter name=^app_ --format {% raw %}'{{.Names}} {{.Status}}'{% endraw %} | sed '/(healthy)/d'
          | while read -r name status; do echo "$name ($status): $(docker logs --tail 1 "$name" 2>&1 | cut -c 1-300)"; done
      register: __app_said
      changed_when: false

    - name: Assert that every container has started
      ansible.builtin.fail:
        msg: >-
          On {{ inventory_hostname }} the service does not start. {{ __app_said.stdout_lines | join('. ') or ansible_failed_result.msg | default('') }}.
          The other instances go on. `docker logs` of the container has more.

# Fewer replicas than before. Each is passed over by the edge before it stops, as when it is replaced.
- name: Read which replicas are there
  ansible.builtin.command: >-
    docker ps --all --format {% raw %}{{.Names}}{% endraw %} --filter label=com.docker.compose.project=holdfast
    --filter label=com.docker.compose.oneoff=False --filter name=^app_
  register: __app_there
  changed_when: false
  when: not ansible_check_mode

- name: Stop the replicas that are too many
  ansible.builtin.command:
    argv: "{{ ['docker', 'stop'] + __app_surplus }}"
  changed_when: true
  when: not ansible_check_mode and __app_surplus | length > 0

- name: Remove them
  ansible.builtin.command:
    argv: "{{ ['docker', 'rm'] + __app_surplus }}"
  changed_when: true
  when: not ansible_check_mode and __app_surplus | length > 0
