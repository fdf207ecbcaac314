# Detects a checkout that is behind the last deployment. Deploying from it could bring back old images, old passwords or
# a former operator's key.
- name: Read which checkout was last deployed
  deployed_checkout:
    path: "{{ __evidence_checkout_file }}"
  register: __evidence_deployed

- name: Compare it with this checkout
  ansible.builtin.set_fact:
    __evidence_stale: >-
      {{ lookup('checkout', inventory_dir,
      deployed=ansible_play_hosts | map('extract', hostvars, '__evidence_deployed') | map(attribute='record')) }}
  run_once: true

- name: Check that the checkout is current
  ansible.builtin.assert:
    that: __evidence_stale == '' or evidence_accept_stale_checkout | bool or not __evidence_needs_current
    fail_msg: >-
      This checkout is stale, and would undo the last deployment. {{ __evidence_stale }} (To deploy it anyway, for
      example after the history was rewritten, add -e accept_stale_checkout=true.)
    quiet: true
  run_once: true

- name: Warn that the checkout is stale
  ansible.builtin.debug:
    msg: "WARNING: this checkout is stale, but the run continues. {{ __evidence_stale }}"
  run_once: true
  when: __evidence_stale != ''

- name: Check that no revoked token returns
  ansible.builtin.assert:
    that: __evidence_token_problem == ''
    fail_msg: "{{ __evidence_token_problem }}"
    quiet: true
  vars:
    __evidence_tokens: >-
      {{ ansible_play_hosts | map('extract', hostvars) | map(attribute='app_api_tokens', default=[])
         | flatten | select('mapping') }}
    __evidence_host_records: >-
      {{ ansible_play_hosts | map('extract', hostvars, '__evidence_deployed') | map(attribute='record') }}
    __evidence_token_problem: >-
      {{ lookup('token_check', inventory_dir, reinstated=evidence_reinstated_tokens, tokens=__evidence_tokens,
                deployed=__evidence_host_records) }}
  run_once: true
  when: __evidence_applies_inventory
