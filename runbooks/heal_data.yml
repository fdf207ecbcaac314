# The zones of the region that serves answer alike again: what differs between its nodes is found, explained and healed, while clients go on.
#
# When to use: a key reads differently in two zones; HighStaleness, TwoValuesOneVersion or EntriesOfTheFuture fired; a node lost single keys.
# When not to use: a node lost all or much of its data (restore_node.yml); a value is wrong in all zones alike (restore_key.yml).
# Users see: the newest version of each key in every zone.
# Duration: a minute. With very many keys a look takes some four minutes for each million: one look if all is alike, four if something is healed.
# Inverse: restore_key.yml
# Command: ansible-playbook runbooks/heal_data.yml -i inventories/<env> -e 'reason="cart:17 reads differently in two zones"'
#
# Arguments: face=cp|ap with key=<key> for that key only; confirm=<region> where nobody sits at a terminal. With --check it only shows. Where all is alike,
# or nothing can be healed, it asks nothing. What has another cure is named with the command: entries of the future, a node that lost much, two contents of a
# CP key, and keys that may have been deleted.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert that the run has what it needs, before any host is touched
      ansible.builtin.import_role: {name: evidence, tasks_from: arguments}
      run_once: true
      vars:
        evidence_arguments:
          - right: "{{ (face | default('') != '') == (key | default('') != '') and face | default('') in ['', 'cp', 'ap'] }}"
            say: >-
              face is '{{ face | default('') }}', key is '{{ key | default('') }}'. For one key give both, as -e face=cp -e key=<key>, or -e face=ap; for all
              keys leave both out.

- name: "1 Open: take the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

- name: "2 Preflight: detect the active region"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Check the client's token and CA certificate
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}

    - name: Read which region serves
      ansible.builtin.import_role: {name: restore_region, tasks_from: side}

    - name: Record it as groups
      ansible.builtin.group_by: {key: "side_{{ __restore_region_side }}"}

- name: "2 Preflight: compare the nodes"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Show in what its nodes differ, and why
      ansible.builtin.import_role: {name: region, tasks_from: differences}

- name: "3 Confirm: review the plan"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Show the plan and have the region typed
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: "{{ region }}"
        evidence_plan:
          - "bring the newest version of {{ __region_differences.healable }} keys to the nodes of {{ region }} that lack it; no node loses its vote"
          - "a write whose outcome was not known counts as written afterwards, as after any read that meets it"
      when: __region_differences.healable > 0

- name: "5 Switch: repair the keys"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Renew the lock, and record what was found
      ansible.builtin.import_role: {name: evidence, tasks_from: record}
      vars: {evidence_facts: {differences: "{{ __region_differences.causes }}"}}

    - name: Heal what can be healed
      ansible.builtin.include_role: {name: region, tasks_from: heal}
      when: __region_differences.healable > 0 and not ansible_check_mode

- name: "6 Verify: compare again"
  hosts: side_restored
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert that nothing is left but what is named
      ansible.builtin.include_role: {name: region, tasks_from: healed}
      when: (__region_differences.healable > 0 or __region_differences.unread | length > 0) and not ansible_check_mode

    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
