# --limit may select only new hosts, so compare their architecture with that of the operations host, which builds the
# images. If only the operations host is selected, compare it with a zone host, which runs them.
- name: Read the CPU architecture of a host outside the limit
  ansible.builtin.command: uname --machine
  delegate_to: "{{ item }}"
  loop: "{{ ((groups.operations + groups.zones) | reject('in', ansible_play_hosts_all) | list)[:1] }}"
  when:
    - inventory_hostname == ansible_play_hosts[0]
    - item in groups.operations or ansible_play_hosts | difference(groups.operations) | length == 0
  register: architectures_outside
  changed_when: false
  check_mode: false
  ignore_unreachable: true
  # or an unreachable host would end the run despite ignore_unreachable, as it would with run_once
  any_errors_fatal: false

- name: Check that all hosts have the same CPU architecture
  ansible.builtin.assert:
    that: architectures.values() | unique | length == 1
    fail_msg: >-
      The hosts' CPU architectures differ: {{ architectures | dictsort(by='value') | map('join', '=') | join(', ') }}.
      All hosts run the images that {{ groups.operations[0] }} builds for its own architecture.
      Replace the machines that differ.
    quiet: true
  vars:
    architectures_inside: "{{ ansible_play_hosts | map('extract', hostvars, ['ansible_facts', 'machine']) }}"
    architectures: >-
      {{ dict(ansible_play_hosts | zip(architectures_inside))
         | combine(architectures_outside.results | selectattr('rc', 'defined')
                   | items2dict(key_name='item', value_name='stdout')) }}
  run_once: true
