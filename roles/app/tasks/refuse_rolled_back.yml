# Keeps playbooks from redeploying rolled-back settings that are still in the inventory. Changes nothing.
- name: Resolve the inventory's settings
  ansible.builtin.import_tasks: version.yml

- name: Refuse settings that were rolled back
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} would get the settings of version {{ __app_repeated.version }}, which was rolled
      back at {{ __app_repeated.left.at }} ({{ __app_repeated.left.why }}). Put the running values in the inventory:
      {{ __app_repeated.runs | to_json }}. To retry the rolled-back settings with a canary, use runbooks/deploy.yml.
  vars:
    __app_repeated: "{{ app_version_history | versions_again(app_host_version.wanted.settings, inventory_hostname) }}"
  when: __app_repeated | length > 0
