- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Install the image
  ansible.builtin.import_tasks: install.yml

- name: Write the service's configuration
  ansible.builtin.import_tasks: configure.yml

- name: Start the service
  ansible.builtin.import_tasks: run.yml

- name: Wait until the instances use the tokens, and restart those that cannot reload
  app_tokens:
    content: "{{ __app_tokens | to_nice_json }}"
    state: applied
  when: not __app_token_file.confirmed and not app_only and not ansible_check_mode
