# Keeps playbooks from redeploying rolled-back settings that are still in the inventory. Changes nothing.
- name: Resolve the inventory's settings
  ansible.builtin.include_role: {name: app, tasks_from: version}

- name: Refuse settings that were rolled back
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} would get the settings of version {{ __versions_again.version }}, which was rolled back at {{ __versions_again.left.at }}
      ({{ __versions_again.left.why }}). Put the running values in the inventory: {{ __versions_again.runs | to_json }}. To retry the rolled-back settings with
      a canary, use runbooks/deploy.yml.
  vars:
    __versions_again: "{{ versions_known | versions_again(app_host_version.wanted.settings, inventory_hostname) }}"
  when: __versions_again | length > 0
