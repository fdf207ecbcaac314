# Sets app_layout. Changes nothing.
- name: Read the deployed Compose file
  ansible.builtin.command: cat /opt/holdfast/app.yaml
  register: __app_deployed
  changed_when: false
  failed_when: __app_deployed.rc not in [0, 1]  # 1: not deployed yet
  check_mode: false

- name: Record what is deployed besides the version
  ansible.builtin.set_fact:
    app_layout: "{{ __app_deployed.stdout | app_layout }}"
