- name: Check which containers need to be started or recreated
  host_containers:
    services: "{{ app_only or __app_services + __app_agent }}"
  check_mode: true
  register: __app_plan
  changed_when: __app_plan is changed and ansible_check_mode
  when: not ansible_check_mode or app_image != ''

- name: Start or recreate the containers
  ansible.builtin.include_tasks: roll_out.yml
  when: __app_plan.actions | default([]) | length > 0 and not ansible_check_mode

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
