- name: Validate the stage
  ansible.builtin.assert:
    that: pki_ca_stage in ['accept', 'use', 'drop']
    fail_msg: >-
      stage is '{{ pki_ca_stage }}'. Run the stages in order: -e stage=accept (trust both CAs), then, once every client
      trusts both, -e stage=use (sign with the new CA), and finally -e stage=drop (stop trusting the old CA).
    quiet: true

- name: Assert that this stage comes next
  ansible.builtin.assert:
    that: >-
      pki_ca_stage in {'': ['accept'], 'accept': ['accept', 'use'], 'use': ['use', 'drop']}[__pki_stage_reached]
    fail_msg: >-
      The CA rotation {{ 'has not started' if __pki_stage_reached == '' else 'is at stage ' ~ __pki_stage_reached }},
      so stage={{ pki_ca_stage }} is out of order. Continue with
      -e stage={{ {'': 'accept', 'accept': 'use', 'use': 'drop'}[__pki_stage_reached] }}.
    quiet: true
