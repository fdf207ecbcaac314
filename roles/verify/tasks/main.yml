- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Run the network checks from another host
  verify_network:
    address: "{{ verify_address }}"
    source: "{{ verify_source_address }}"
    openings: "{{ verify_openings + verify_builtin_openings }}"
    admin_networks: "{{ verify_admin_networks }}"
    ssh_port: "{{ verify_ssh_port | int }}"
    edge_ports: "{{ verify_edge_ports }}"
    registry_port: "{{ verify_registry_port | int }}"
    server_name: "{{ inventory_hostname }}"
    ca_file: "{{ verify_ca_file }}"
  register: __verify_outside
  delegate_to: "{{ verify_from }}"

- name: Check that the control machine can reach the service ports
  ansible.builtin.wait_for:
    host: "{{ verify_public_address }}"
    port: "{{ item }}"
    timeout: 5
  loop: "{{ __verify_client_ports }}"
  register: __verify_client
  delegate_to: localhost
  become: false
  failed_when: false  # an unreachable port fails its checklist item

- name: Inspect the running host
  ansible.builtin.import_role:
    name: inspection
    rolespec_validate: false

# Must follow the network checks, because it looks for their invalid tokens in the audit log.
- name: Run the local checks
  verify_host:
    keeps_time: "{{ verify_keeps_time | bool }}"
    owns_kernel: "{{ verify_owns_kernel | bool }}"
    inspection: "{{ inspection_found }}"
  register: __verify_inside

- name: Check the age of backups and restore drills
  verify_backups:
    directory: "{{ verify_metrics_directory }}"
    nodes: "{{ verify_backup_nodes }}"
    proves: "{{ verify_proves_restores | bool }}"
  register: __verify_backups

- name: Read the digests of the stored inventory
  ansible.builtin.command: >-
    timeout 60 /usr/local/lib/holdfast/holdfast-restic /etc/holdfast/backup_inventory/restic --no-lock snapshots --json
    --latest=1
  register: __verify_inventories
  changed_when: false
  failed_when: false  # a repository that cannot be read fails its item, with the reason as evidence
  check_mode: false
  when: verify_recovery.digest is defined

- name: Check the images for pending security updates
  ansible.builtin.command:
    argv:
      - docker
      - run
      - --rm
      - --interactive
      - --user=65534
      - --read-only
      - --tmpfs=/tmp
      - --cap-drop=ALL
      - --network
      - host
      - --cpus=1
      - --memory=1g
      - --pids-limit=128
      - --security-opt=no-new-privileges
      - --entrypoint
      - sh
      - "{{ item.value }}"
      - -s
    stdin: "{{ lookup('ansible.builtin.file', role_path ~ '/../images/files/inspect.sh') }}"
  loop: "{{ verify_images | dict2items }}"
  loop_control:
    label: "{{ item.key }}"
  register: __verify_images
  changed_when: false
  failed_when: false  # an image that cannot be inspected fails its item, with the reason as evidence
  check_mode: false

- name: Check the service's Python packages
  ansible.builtin.import_tasks: packages.yml
  when: verify_edge_ports | length > 0

- name: Record the host's items
  ansible.builtin.set_fact:
    __verify_items: "{{ __verify_item_lists | flatten(levels=1) }}"
  vars:
    __verify_item_lists:
      - "{{ __verify_inside['items'] }}"
      - "{{ __verify_outside['items'] }}"
      - "{{ __verify_backups['items'] }}"
      - "{{ __verify_images.results | map('image_item') | list if verify_images else [] }}"
      - "{{ __verify_packages.checks | default([]) }}"
      - "{{ [__verify_client_item] if __verify_client_ports else [] }}"
      - "{{ verify_recovery | recovery_items(__verify_inventories) }}"
      - "{{ verify_more_items }}"
