- name: Install the operators' SSH keys
  baseline_authorized_keys:
    user: "{{ __baseline_login.user }}"
    operators: "{{ baseline_operators_directory | operator_keys }}"

# These host keys can be trusted, because they were read over a connection that ssh has verified.
- name: Record the hosts' SSH keys in the inventory
  ansible.builtin.copy:
    content: "{{ baseline_known_hosts_file | known_hosts_with(__baseline_names | zip(__baseline_keys)) }}"
    dest: "{{ baseline_known_hosts_file }}"
    mode: "{{ omit if baseline_known_hosts_file is file else '0644' }}"
  vars:
    __baseline_names: >-
      {{ ansible_play_hosts | map('extract', hostvars, '__baseline_login') | map(attribute='known_as', default='') }}
    __baseline_keys: >-
      {{ ansible_play_hosts | map('extract', hostvars, '__baseline_sshd') | map(attribute='host_keys', default=[]) }}
  delegate_to: localhost
  become: false
  run_once: true
  when: baseline_known_hosts_file != ''
