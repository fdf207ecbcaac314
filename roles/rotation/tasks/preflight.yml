- name: Validate the stage
  ansible.builtin.assert:
    that: rotation_stage in ['accept', 'use', 'drop']
    fail_msg: >-
      stage is '{{ rotation_stage }}'. Use -e stage=accept (accept old and new values), -e stage=use (also switch to the
      new values) or, once every client has its new token, -e stage=drop (reject the old values).
    quiet: true

- name: Validate the list of secrets
  ansible.builtin.assert:
    that: rotation_kinds | difference(['redis', 'secret_key', 'tokens', 'registry']) | length == 0
    fail_msg: >-
      only is '{{ rotation_kinds | join(',') }}'. Use a comma-separated list of redis, secret_key, tokens and registry,
      or omit it for all.
    quiet: true

- name: Assert that the store exists
  ansible.builtin.assert:
    that: rotation_store is exists
    fail_msg: "{{ rotation_store }} does not exist. To create the vault, run holdfast-deploy secrets."
    quiet: true

- name: Verify that the control machine can reach the edges
  ansible.builtin.wait_for:
    host: "{{ item | urlsplit('hostname') }}"
    port: "{{ item | urlsplit('port') }}"
    timeout: 10
    msg: >-
      The control machine cannot reach {{ item }}, which it needs to run client checks and test the old tokens.
      Nothing was changed. Allow it through (zone_openings and any upstream firewall), or use a machine that can reach
      the edges; a jump host only carries SSH.
  loop: "{{ rotation_urls }}"
  delegate_to: localhost
  become: false

- name: Read the rotation's state
  ansible.builtin.import_tasks: store.yml
  vars:
    __rotation_state: read

- name: Check the order of the stages
  ansible.builtin.assert:
    that: rotation_store_result.wrong == ''
    fail_msg: "{{ rotation_store_result.wrong }}"
    quiet: true

- name: Record the stages to run
  ansible.builtin.set_fact:
    rotation_steps_to_run: "{{ [] if ansible_check_mode else rotation_store_result.steps }}"
    rotation_planned_steps: "{{ rotation_store_result.steps }}"
    rotation_selected_kinds: "{{ rotation_store_result.kinds }}"
