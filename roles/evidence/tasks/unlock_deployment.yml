# Optional, and saves seconds: the callback plugin holdfast_lock has to start another Ansible for the locks that remain.
- name: Release the deployment lock
  runbook_lock:
    path: "{{ __evidence_deployment_lock_file }}"
    state: free
    run: "{{ __evidence_deployment.name }}"
  register: __evidence_released
  changed_when: false
  failed_when: false  # the callback plugin tries again, and warns
  when: inventory_hostname in evidence_locked_hosts | default([])

- name: Tell the callback plugin that the lock is released
  ansible.builtin.set_stats:
    data:
      holdfast_unlocked: ["{{ inventory_hostname }}"]
  when: __evidence_released.lock is defined

- name: Note that a later playbook must take the lock again
  ansible.builtin.set_fact:
    evidence_locked_hosts: []
  run_once: true
