# One host of the play locks all of evidence_deployment_hosts by delegation, so that runs with different --limit exclude
# each other too. The callback plugin holdfast_lock releases the lock, however the playbook ends.
- name: Lock the hosts
  when: inventory_hostname == ansible_play_hosts | first and __evidence_deployment | length > 0
  vars:
    __evidence_runbook_lock: >-
      {{ __evidence_host | extract(hostvars, 'evidence_lock_file') | default(evidence_lock_file) }}
    __evidence_readable: "{{ __evidence_deployment_locks.results | selectattr('lock', 'defined') }}"
  block:
    - name: Read the deployment lock
      runbook_lock:
        path: "{{ __evidence_runbook_lock | dirname }}/{{ __evidence_deployment_lock_file | basename }}"
        state: read
        run: "{{ __evidence_deployment.name }}"
      vars:
        __evidence_host: "{{ item }}"
      delegate_to: "{{ item }}"
      loop: "{{ evidence_deployment_hosts }}"
      register: __evidence_deployment_locks
      failed_when: false  # a broken host must not keep the others from being deployed

    - name: Tell the callback plugin which lock to release
      ansible.builtin.set_stats:
        data:
          holdfast_lock: "{{ __evidence_readable | items2dict(key_name='item', value_name='file') }}"

    # Stop at the first refusal, so that of two competing runs the one that gets the first host gets all.
    - name: Acquire the deployment lock
      runbook_lock:
        path: "{{ item.file }}"
        rival: "{{ __evidence_runbook_lock if evidence_deployment_yields | bool else omit }}"
        state: taken
        create_directory: "{{ item.item in ansible_play_hosts }}"
        run: "{{ __evidence_deployment.name }}"
        runbook: "{{ __evidence_deployment.playbook }}"
        holder: "{{ __evidence_deployment.operator }}"
        pid: "{{ __evidence_deployment.pid }}"
        stale_seconds: "{{ evidence_lock_stale_seconds | int }}"
        take_over: "{{ evidence_take_over_lock }}"
        over: "{{ item.lock | dead_runs(__evidence_deployment.operator) }}"
      vars:
        __evidence_host: "{{ item.item }}"
      delegate_to: "{{ item.item }}"
      loop: "{{ __evidence_readable }}"
      loop_control:
        label: "{{ item.item }}"
        break_when: __evidence_acquired.lock.run | default(__evidence_deployment.name) != __evidence_deployment.name
      register: __evidence_acquired
      changed_when: false
      failed_when: false  # a host with a full disk stays unlocked

- name: Check that this run holds the lock
  assert_all:
    checks:
      - that: __evidence_deployment | length > 0
        fail_msg: >-
          The callback plugin holdfast_lock is not running, so the deployment cannot be locked. Nothing was changed.
          Use holdfast-deploy, or run ansible-playbook from Holdfast's own directory.

      - that: __evidence_refusals | length == 0
        fail_msg: "{{ __evidence_lock_refusal }}"

      # Competing runs meet on any host that both can lock, so one is enough.
      - that: __evidence_attempts | length > 0 or __evidence_lock_errors | length == 0
        fail_msg: "No host could be locked, so nothing was changed. {{ __evidence_lock_errors | join(' ') }}"
  run_once: true
  vars:
    __evidence_refusals: "{{ __evidence_attempts | rejectattr('taken') | map(attribute='lock') }}"

- name: Warn about the hosts that stay unlocked
  ansible.builtin.debug:
    msg: "WARNING: the deployment lock is missing on some hosts. {{ __evidence_lock_errors | join(' ') }}"
  run_once: true
  when: __evidence_lock_errors | length > 0

- name: Note which hosts are locked
  ansible.builtin.set_fact:
    evidence_locked_hosts: "{{ __evidence_attempts | map(attribute='item.item') }}"
  run_once: true
