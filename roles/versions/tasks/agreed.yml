# For playbooks: an inventory that still has the settings from which a run went back would bring them again. Changes nothing.
- name: Read which settings the inventory comes to
  ansible.builtin.include_role: {name: app, tasks_from: version}

- name: Assert that no run went back from these settings
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} would get the settings of version {{ __versions_again.version }}, from which a run went back at {{ __versions_again.left.at }}
      ({{ __versions_again.left.why }}). Write into the inventory what runs: {{ __versions_again.runs | to_json }}. If you want the others after all,
      runbooks/deploy.yml brings them and has clients judge them.
  vars:
    __versions_again: "{{ versions_known | versions_again(__app_version.wanted.settings, inventory_hostname) }}"
  when: __versions_again | length > 0
