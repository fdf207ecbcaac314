- name: Check the run's options
  ansible.builtin.import_tasks: preflight.yml

- name: Create the evidence directory
  ansible.builtin.file:
    path: "{{ evidence_directory }}"
    state: directory
    mode: "0755"
  delegate_to: localhost
  become: false
  run_once: true

- name: Check that the checkout is current
  ansible.builtin.import_tasks: checkout.yml

- name: Take the lock
  ansible.builtin.import_tasks: lock.yml

- name: Read which SSH key logged in
  ansible.builtin.raw: cat "$SSH_USER_AUTH"
  become: false
  # sudo would drop the environment variable, and ansible_become in the inventory overrides `become: false`
  vars:
    ansible_become: false
  register: __evidence_login
  changed_when: false
  failed_when: false  # on failure, the run record omits the operator's SSH key

- name: Start the record
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        open:
          directory: "{{ evidence_directory }}"
          reason: "{{ evidence_reason }}"
          drill: "{{ evidence_drill | bool }}"
          targets: "{{ evidence_targets }}"
          metrics:
            hosts: "{{ evidence_metrics_hosts }}"
            directory: "{{ evidence_metrics_directory }}"
          records:
            hosts: "{{ evidence_records_hosts }}"
            directory: "{{ evidence_records_directory }}"
          addresses: "{{ evidence_addresses }}"
          auth_info: "{{ __evidence_login.stdout | default('') }}"
          operators: "{{ evidence_operators_directory }}"
          taken_over: "{{ __evidence_lock.taken_over }}"
  when: not ansible_check_mode

- name: Compare the inventory with what is deployed
  ansible.builtin.include_role:
    name: safeguards
    tasks_from: "{{ 'compare' if __evidence_applies_inventory else 'keep' }}"
    rolespec_validate: false
  when: safeguards_zone_hosts | default([]) | length > 0

- name: Announce the dry run
  ansible.builtin.debug:
    msg: "Dry run: no lock is taken. A real run would write {{ evidence_run_directory }}/record.json."
  run_once: true
  when: ansible_check_mode
