- name: Clean up after an interrupted run
  ansible.builtin.include_role:
    name: docker_engine
    tasks_from: settled

- name: Check the image against automatic failover
  ansible.builtin.include_tasks: leases.yml

- name: Roll out the changed containers
  block:
    # docker_compose_v2 would run Compose four times for each step.
    - name: Start one container per mode at a time and wait until it is healthy
      ansible.builtin.command:
        cmd: docker compose up --detach --no-deps --pull=never --wait --wait-timeout=60 {{ item | join(' ') }}
        chdir: /opt/holdfast
      register: __app_started
      changed_when: __app_started.stderr is search('Started')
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
