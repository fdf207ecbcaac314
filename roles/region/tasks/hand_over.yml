# Stops writes and waits until the other region has every acknowledged write; otherwise lifts the fence. The fence is
# each node's last write, so a replica that shows it has caught up. One host acts for the region.
- name: Read the status of both regions
  ansible.builtin.import_tasks: observe.yml

# Without all replicas, the fence could be neither confirmed nor lifted.
- name: Check that every replica is connected
  ansible.builtin.assert:
    that: ansible_check_mode or __region_unseen | length == 0
    fail_msg: >-
      {{ region }} does not see {{ __region_unseen | join(', ') }} in {{ region_other }} as a
      connected replica, so it cannot tell when {{ region_other }} has caught up. Nothing was switched.
      Run `holdfast region status` on {{ inventory_hostname }}, start the node or fix the network, then run again.
    quiet: true
  run_once: true
  vars:
    __region_replicas: >-
      {{ region_status.peers | dict2items | selectattr('value.link', 'defined') | selectattr('value.link', 'eq', 'up')
      | map(attribute='key') }}
    __region_unseen: "{{ region_status.peers.keys() | difference(__region_replicas) | sort }}"

- name: Fence the region until its replicas have caught up
  run_once: true
  block:
    - name: Fence the nodes and wait for the fence to replicate
      holdfast_command:
        argv: "{{ __region_fence + ['--copies', '10'] }}"
        timeout_seconds: 60
      register: __region_handed_over

    - name: Record the fenced nodes
      ansible.builtin.set_stats:
        data:
          holdfast_evidence:
            facts: "{{ {'fence by ' ~ inventory_hostname: __region_handed_over.stdout | from_json} }}"
      when: not ansible_check_mode
  rescue:
    - name: Roll back the fence
      when: not __region_unwritten
      block:
        - name: Complete the fence so that it can be lifted everywhere
          ansible.builtin.import_tasks: fence.yml

        - name: Lift the fence
          ansible.builtin.import_tasks: unfence.yml
      rescue:
        - name: Fail with the region still fenced
          ansible.builtin.fail:
            msg: >-
              {{ region }} STILL REFUSES ALL CLIENTS: it is fenced at region epoch {{ region_epoch }}, and nothing
              was switched. {{ __region_error }} {{ __region_unfenced.stderr_lines | default([]) | join(' ') }} If
              {{ region_other }} has not been promoted, lift the fence on a host in {{ region }}: holdfast region
              unfence --epoch {{ region_epoch }} --confirm {{ region }}

    - name: Fail without switching over
      ansible.builtin.fail:
        msg: >-
          {{ __region_error }} Nothing was switched, and {{ region }} is serving{{ '' if __region_unwritten
          else ' again' }}. {{ __region_unfenced.stderr_lines | default([]) | join(' ') }} Fix the cause, and run again
          once every replica lags by less than a second.
