- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Export host metrics
  ansible.builtin.import_tasks: host.yml

- name: Export container metrics
  ansible.builtin.import_tasks: containers.yml
  when: exporters_containers | length > 0

- name: Apply configuration changes
  ansible.builtin.meta: flush_handlers

- name: Load a new certificate or CA in the metrics proxy
  ansible.builtin.command:
    cmd: /usr/local/lib/holdfast/holdfast-certificates-load monitoring
    removes: /usr/local/lib/holdfast/holdfast-certificates-load
  register: __exporters_tls
  changed_when: "'Reloaded' in __exporters_tls.stdout"
  when: not ansible_check_mode and exporters_containers | length > 0
