# Collects the records of scheduled restore tests and automatic failovers, and exchanges all run records with the
# monitors.
#   holdfast-deploy records -i INVENTORY
- name: Collect and share the run records
  hosts: zones:operations:localhost  # localhost keeps the play going if all other hosts fail
  gather_facts: false
  become: true
  tags: always
  vars:
    records_hosts: "{{ groups.zones | union(groups.operations) }}"
    records_any: "{{ hostvars[groups.zones | first] }}"
  tasks:
    - name: Download the hosts' own records
      ansible.builtin.include_role:
        name: evidence
        tasks_from: collect
      when: inventory_hostname in records_hosts

    - name: Exchange run records with the monitors
      ansible.builtin.include_role:
        name: evidence
        tasks_from: share
      when: inventory_hostname in records_any.evidence_records_hosts

    - name: Write the result for holdfast-deploy report
      ansible.builtin.copy:
        content: "{{ records_result | to_json }}"
        dest: "{{ records_result_file }}"
        mode: "0600"
      vars:
        records_result:
          inventory: "{{ records_any.inventory_dir | basename }}"
          sources: "{{ ansible_inventory_sources | list + [records_any.inventory_dir | realpath] }}"
          addresses: "{{ records_any.evidence_addresses }}"
          directory: "{{ records_any.evidence_directory | expanduser }}"
          failed: "{{ records_hosts | difference(ansible_play_hosts) | sort }}"
      delegate_to: localhost
      become: false
      run_once: true
      check_mode: false
      when: records_result_file is defined
