- name: Renew the lock
  ansible.builtin.import_tasks: renew.yml

- name: Record findings and measurements
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        facts: "{{ evidence_facts }}"
        fault: "{{ evidence_fault }}"
        measured: "{{ evidence_measured }}"
        targets: "{{ evidence_targets }}"
  when: not ansible_check_mode
