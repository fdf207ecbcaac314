- name: Create the secrets directory
  ansible.builtin.file:
    path: /etc/holdfast/app/secrets
    state: directory
    owner: "10001"
    group: root
    mode: "0500"

- name: Write the secrets
  ansible.builtin.copy:
    content: "{{ item.content }}"
    dest: "/etc/holdfast/app/secrets/{{ item.name }}"
    owner: "10001"
    group: root
    mode: "0400"
  loop: "{{ (__app_secrets + [__app_monitors]) | rejectattr('content', 'eq', '') }}"
  loop_control:
    label: "{{ item.name }}"
  diff: false
  no_log: true

- name: Remove secrets that are no longer set
  ansible.builtin.file:
    path: "/etc/holdfast/app/secrets/{{ item.name }}"
    state: absent
  loop: "{{ (__app_secrets + [__app_monitors]) | selectattr('content', 'eq', '') }}"
  loop_control:
    label: "{{ item.name }}"

- name: Update the token file
  ansible.builtin.import_tasks: token_file.yml

- name: Install the `holdfast` command
  ansible.builtin.copy:
    src: holdfast
    dest: /usr/local/sbin/holdfast
    owner: root
    group: root
    mode: "0755"

- name: Write the names that `holdfast health` puts into suggested commands
  ansible.builtin.copy:
    content: >-
      {{ {'command': app_playbook_command, 'host': inventory_hostname, 'names': __app_host_names}
      | combine(__app_access) | to_json }}
    dest: /etc/holdfast/deployment.json
    owner: root
    group: root
    mode: "0644"
  vars:
    __app_host_names: "{{ (app_nodes + app_peer_nodes) | items2dict(key_name='address', value_name='host') }}"
    __app_access: "{{ {'access': app_node_access} if app_node_access else {} }}"

- name: Create the directory for records of automatic failovers
  ansible.builtin.file:
    path: /var/lib/holdfast-failover
    state: directory
    owner: "10002"
    group: root
    mode: "0755"
  when: app_witness != ''

# The group is the edge's. Not under /run, where Docker would recreate it for root after a reboot.
- name: Create the directory for the instances' Unix sockets
  ansible.builtin.file:
    path: /var/lib/holdfast-sockets
    state: directory
    owner: "10001"
    group: "10003"
    mode: "0750"

- name: Write the service's Compose file
  ansible.builtin.template:
    src: app.yaml.j2
    dest: /opt/holdfast/app.yaml
    owner: root
    group: root
    mode: "0644"
  when: not ansible_check_mode or app_image != ''
