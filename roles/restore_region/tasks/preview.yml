# Describes what the restore would change on each node. Needs the staged data and running nodes. Sets
# restore_region_preview_lines (counts only) and restore_region_example_lines, which contains users' keys and must go
# only to the terminal. A host without memory for a second Redis is left out with a warning, because the restore itself
# needs none.
- name: Preview the restore
  block:
    - name: Start a temporary Redis on the staged data
      ansible.builtin.import_tasks: private.yml

    - name: Compare the staged data with the running nodes
      holdfast_command:
        service: backup_{{ item }}
        argv: [backup, compare, "{{ item }}", "--socket={{ __restore_region_staging }}/{{ item }}.sock"]
      loop: "{{ restore_region_private_nodes }}"
      register: __restore_region_compared
      changed_when: false
      when: __restore_region_loaded.shortage == ''

    - name: Parse the comparison
      ansible.builtin.set_fact:
        __restore_region_comparison: >-
          {{ [{'host': inventory_hostname, 'shortage': __restore_region_loaded.shortage}]
          if __restore_region_loaded.shortage
             else __restore_region_last_lines | map('from_json') | list }}
      vars:
        __restore_region_last_lines: >-
          {{ __restore_region_compared.results | map(attribute='stdout_lines') | map('last') }}

    - name: Combine the comparisons of all hosts
      ansible.builtin.set_fact:
        restore_region_preview_lines: "{{ __restore_region_comparisons | restore_region_preview }}"
        restore_region_example_lines: "{{ __restore_region_comparisons | restore_region_examples }}"
      vars:
        __restore_region_comparisons: >-
          {{ ansible_play_hosts | map('extract', hostvars, '__restore_region_comparison') | flatten }}
  rescue:
    - name: Clean up and fail
      ansible.builtin.include_tasks: leave.yml
  always:
    - name: Stop the temporary Redis
      ansible.builtin.import_tasks: private_stop.yml
