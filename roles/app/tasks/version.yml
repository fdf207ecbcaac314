# Sets app_host_version: `given` is the version deployed on this host, `wanted` the one that its variables define.
# Changes nothing.
- name: Read the deployed Compose file
  ansible.builtin.command: cat /opt/holdfast/app.yaml
  register: __app_given
  changed_when: false
  failed_when: __app_given.rc not in [0, 1]  # 1: not deployed yet
  check_mode: false

- name: Record the deployed and the desired version
  ansible.builtin.set_fact:
    app_host_version: >-
      {{ {'given': __app_given.stdout | app_version,
      'wanted': lookup('rendered', 'app.yaml.j2') | app_version} }}
