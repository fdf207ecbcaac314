# What the restore would change, node by node, in words: the facts __restore_region_previews, numbers only, and __restore_region_examples, which names
# users' keys and goes to the terminal alone. Needs what role restore has made; the nodes run.
- name: Preview the restore
  block:
    - name: Start a temporary Redis on the staged data
      ansible.builtin.import_tasks: private.yml

    - name: Compare the staged data with the running nodes
      holdfast_command:
        service: backup_{{ item }}
        argv: [backup, compare, "{{ item }}", "--socket={{ __restore_region_place }}/{{ item }}.sock"]
      loop: "{{ restore_region_private_nodes }}"
      register: __restore_region_compared
      changed_when: false

    - name: Parse the comparison
      ansible.builtin.set_fact:
        __restore_region_told: "{{ __restore_region_compared.results | map(attribute='stdout_lines') | map('last') | map('from_json') | list }}"

    - name: Combine the comparisons of all hosts
      ansible.builtin.set_fact:
        __restore_region_previews: "{{ __restore_region_all_told | restore_region_preview }}"
        __restore_region_examples: "{{ __restore_region_all_told | restore_region_examples }}"
      vars:
        __restore_region_all_told: "{{ ansible_play_hosts | map('extract', hostvars, '__restore_region_told') | flatten }}"
  rescue:
    - name: Clean up and fail
      ansible.builtin.include_tasks: leave.yml
  always:
    - name: Stop the temporary Redis
      ansible.builtin.import_tasks: private_stop.yml
