- name: Compare the tokens with the deployed ones
  app_tokens:
    content: "{{ __app_tokens | to_nice_json }}"
    state: written
  check_mode: true
  register: __app_token_file

- name: Replace the tokens
  when: __app_token_file is changed and not ansible_check_mode
  block:
    - name: Stop if a revocation has taken over the deployment lock
      ansible.builtin.include_role:
        name: evidence
        tasks_from: renew_deployment
        rolespec_validate: false

    - name: Write the tokens
      app_tokens:
        content: "{{ __app_tokens | to_nice_json }}"
        state: written
