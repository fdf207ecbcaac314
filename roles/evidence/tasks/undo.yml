# Call before a step that changes something. If the run fails before phase 5 Switch, the callback holdfast_evidence runs
# the undo steps in reverse order.
- name: Register a rollback step
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        undo: "{{ evidence_undo }}"
  when: not ansible_check_mode
