# This region stops accepting writes, and the other one has everything that was ever acknowledged; or this region serves again.
# The fence is the last thing that its nodes write, so a copy that shows it has all before. One host does it for the region.
- name: Read whether this region sees the copies that have to show its fence
  ansible.builtin.import_tasks: observe.yml

# Without them the fence would neither be known to have come through, nor could it be taken back.
- name: Assert that it sees them all
  ansible.builtin.assert:
    that: ansible_check_mode or __region_unseen | length == 0
    fail_msg: >-
      {{ region }} does not see {{ __region_unseen | join(', ') }} of {{ region_other }} as a copy of its own, and could not know when
      {{ region_other }} has everything. Nothing was moved. `holdfast region status` on {{ inventory_hostname }} shows it: is the node down,
      or does a firewall stand between them? Mend that, and run this again.
    quiet: true
  run_once: true
  vars:
    __region_copies: >-
      {{ __region_seen.peers | dict2items | selectattr('value.link', 'defined') | selectattr('value.link', 'eq', 'up') | map(attribute='key') }}
    __region_unseen: "{{ __region_seen.peers.keys() | difference(__region_copies) | sort }}"

- name: Stop accepting writes until the other region has everything, or serve again
  run_once: true
  block:
    - name: Write the higher epoch into the region's guards, and wait for it to show in every copy
      ansible.builtin.command:
        argv: "{{ ['timeout', '60', 'docker', 'exec', 'app_cp_1'] + __region_fence + ['--copies', '10'] }}"
        expand_argument_vars: false
      register: __region_handed_over
      changed_when: true

    - name: Record which nodes refuse now
      ansible.builtin.set_stats:
        data: {holdfast_evidence: {facts: "{{ {'fence by ' ~ inventory_hostname: __region_handed_over.stdout | from_json} }}"}}
      when: not ansible_check_mode
  rescue:
    - name: Take back what was written of the fence
      when: not __region_unwritten
      block:
        - name: Write the fence where it was missed, so that it can be taken back everywhere
          ansible.builtin.import_tasks: fence.yml

        - name: Write into the region's guards that it serves again
          ansible.builtin.import_tasks: unfence.yml
      rescue:
        - name: Stop here, with a region that refuses
          ansible.builtin.fail:
            msg: >-
              {{ region }} STILL REFUSES ALL CLIENTS, at region epoch {{ region_epoch }}; nothing was moved. {{ __region_why }}
              {{ __region_unfenced.stderr_lines | default([]) | join(' ') }}
              If nobody has promoted {{ region_other }}, let {{ region }} serve again, on one of its hosts:
              holdfast region unfence --epoch {{ region_epoch }} --confirm {{ region }}

    - name: Stop here, as nothing was moved
      ansible.builtin.fail:
        msg: >-
          {{ __region_why }} Nothing was moved, and {{ region }} serves{{ '' if __region_unwritten else ' again' }}.
          {{ __region_unfenced.stderr_lines | default([]) | join(' ') }} Run this again when that is mended and every copy's lag is below a second.
