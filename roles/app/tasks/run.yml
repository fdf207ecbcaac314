- name: Check whether the containers are up to date
  compose_status:
    project_src: /opt/holdfast
    services: "{{ app_only or __app_services + __app_agent }}"
  register: __app_containers_status

- name: Check which containers need to be started or recreated
  community.docker.docker_compose_v2:
    project_src: /opt/holdfast
    check_files_existing: false
    services: "{{ app_only or __app_services + __app_agent }}"
    pull: never
    remove_orphans: false
  check_mode: true
  register: __app_plan
  changed_when: __app_plan is changed and ansible_check_mode
  when:
    - not __app_containers_status.current
    - not ansible_check_mode or app_image != ''

- name: Clean up after an interrupted run
  ansible.builtin.include_role:
    name: docker_engine
    tasks_from: settled
  when: __app_plan.actions | default([]) | length > 0 and not ansible_check_mode

- name: Check the image against automatic failover
  ansible.builtin.include_tasks: leases.yml
  when: __app_plan.actions | default([]) | length > 0 and not ansible_check_mode

- name: Roll out the changed containers
  when: __app_plan.actions | default([]) | length > 0 and not ansible_check_mode
  block:
    - name: Start one container per mode at a time and wait until it is healthy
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
    - name: Read the last log line of each unhealthy container
      ansible.builtin.shell:
        executable: /bin/bash
        cmd: >-
          set -o pipefail; docker ps --all --filter name=^app_ --format {% raw %}'{{.Names}} {{.Status}}'{% endraw %}
          | sed '/(healthy)/d' | while read -r name status; do echo "$name ($status): $(docker logs
          --tail 1 "$name" 2>&1 | cut -c 1-300)"; done
      register: __app_last_logs
      changed_when: false

    - name: Report the containers that failed to start
      ansible.builtin.fail:
        msg: >-
          The service failed to start on {{ inventory_hostname }}.
          {{ __app_last_logs.stdout_lines | join('. ') or ansible_failed_result.msg | default('') }}.
          The other instances keep running. See `docker logs CONTAINER` on the host.

# Remove the instances that are left over after app_replicas is lowered. Each drains before it stops.
- name: List the app containers
  ansible.builtin.command: >-
    docker ps --all --format {% raw %}{{.Names}}{% endraw %} --filter label=com.docker.compose.project=holdfast
    --filter label=com.docker.compose.oneoff=False --filter name=^app_ --filter name=^failover$
  register: __app_existing
  changed_when: false
  when: not ansible_check_mode

- name: Stop surplus instances
  ansible.builtin.command:
    argv: "{{ ['docker', 'stop'] + __app_surplus }}"
  changed_when: true
  when: not ansible_check_mode and __app_surplus | length > 0

- name: Remove surplus instances
  ansible.builtin.command:
    argv: "{{ ['docker', 'rm'] + __app_surplus }}"
  changed_when: true
  when: not ansible_check_mode and __app_surplus | length > 0
