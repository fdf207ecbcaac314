# Extracts keys from the staged data to <restore_region_extracts>/<host>-<node>.jsonl on the control machine. The files
# hold user data.
- name: Extract keys from the staged data
  block:
    - name: Start a temporary Redis on the staged data
      ansible.builtin.import_tasks: private.yml

    - name: Check that the backup fits in memory
      ansible.builtin.assert:
        that: __restore_region_loaded.shortage == ''
        fail_msg: >-
          On {{ inventory_hostname }}, {{ __restore_region_loaded.shortage }}.
          Free or add memory there, and run the same command again. If the other hosts have enough, add
          -e without={{ (restore_region_without + restore_region_private_nodes) | join(',') }}.
        quiet: true

    - name: Read the keys
      holdfast_command:
        service: backup_{{ item }}
        argv: "{{ ['backup', 'extract', '--socket=' ~ __restore_region_staging ~ '/' ~ item ~ '.sock',
          '--face=' ~ restore_region_face, '--max-keys=' ~ restore_region_max_keys | int] + __restore_region_which }}"
      vars:
        __restore_region_which: >-
          {{ ['--key=' ~ restore_region_key] if restore_region_key else ['--prefix=' ~ restore_region_prefix] }}
      loop: "{{ restore_region_private_nodes }}"
      register: __restore_region_extracted
      changed_when: false
      failed_when: false  # the next task says which node, and why
      no_log: true

    - name: Check that the keys were read
      ansible.builtin.assert:
        that: item.rc == 0
        fail_msg: >-
          {{ item.item }}: {{ (item.stdout_lines | default(['{}'], true) | last | from_json).why
          | default(item.stderr) }}. No key was changed.
        quiet: true
      loop: "{{ __restore_region_extracted.results }}"
      loop_control:
        label: "{{ item.item }}"

    - name: Save them in the evidence directory
      ansible.builtin.copy:
        content: "{{ item.stdout }}\n"
        dest: "{{ restore_region_extracts }}/{{ inventory_hostname }}-{{ item.item }}.jsonl"
        mode: "0600"
      loop: "{{ __restore_region_extracted.results }}"
      loop_control:
        label: "{{ item.item }}"
      delegate_to: localhost
      become: false
      diff: false
      no_log: true
  rescue:
    - name: Clean up and fail
      ansible.builtin.include_tasks: leave.yml
  always:
    - name: Stop the temporary Redis
      ansible.builtin.import_tasks: private_stop.yml
