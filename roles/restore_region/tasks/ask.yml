# What the nodes of both regions say of themselves: __restore_region_status. Where the service cannot run, a container of its own asks.
- name: Read the status of both regions
  ansible.builtin.shell: >-
    docker exec app_cp_1 holdfast region status
    || { cd /opt/holdfast && timeout 30 docker compose run --rm --no-deps --no-TTY --entrypoint holdfast app_cp_1 region status; }
  register: __restore_region_status
  changed_when: false
  check_mode: false
