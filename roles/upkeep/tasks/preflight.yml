- name: Validate the timeouts
  ansible.builtin.assert:
    that: upkeep_names_seconds | int >= 0 and upkeep_ready_seconds | int > 0
    fail_msg: >-
      upkeep_names_seconds is {{ upkeep_names_seconds }} and upkeep_ready_seconds is {{ upkeep_ready_seconds }}.
      Use whole seconds, at least 0 and 1 respectively.
    quiet: true
