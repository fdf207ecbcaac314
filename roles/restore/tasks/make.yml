# Stages the restored data directories next to the live ones, without stopping anything. Needs find.yml.
- name: Stage the restored data directories
  block:
    - name: Create the staging directory
      ansible.builtin.file:
        path: "{{ __restore_staging }}"
        state: directory
        owner: "10002"
        group: root
        mode: "0700"

    - name: Remove leftovers of an interrupted restore
      ansible.builtin.file:
        path: "{{ __restore_staging }}/{{ item.0.node }}{{ item.1 }}"
        state: absent
      loop: "{{ restore_sources | product(['', '.store']) }}"
      loop_control:
        label: "{{ item.0.node }}{{ item.1 }}"

    # Download only the files that are needed: a snapshot holds three days of base files and writes, which can be many
    # times the node's data.
    - name: Build the data directories from the files that the target time needs
      ansible.builtin.import_tasks: build.yml
      vars:
        __restore_building: "{{ restore_sources | rejectattr('source', 'eq', 'nothing') }}"
        __restore_whole: false

    - name: Record the nodes with a damaged file
      ansible.builtin.set_fact:
        __restore_damaged: >-
          {{ __restore_built.results | selectattr('rc', 'defined') | selectattr('rc') | map(attribute='item') | list }}

    - name: Build those from the whole snapshot, which may have an older base file
      ansible.builtin.include_tasks: build.yml
      vars:
        __restore_building: "{{ __restore_damaged }}"
        __restore_whole: true
      when: __restore_damaged | length > 0

    - name: Create empty data directories and set permissions
      ansible.builtin.file:
        path: "{{ __restore_staging }}/{{ item.node }}"
        state: directory
        owner: "10002"
        group: root
        mode: "0700"
      loop: "{{ restore_sources }}"
      loop_control:
        label: "{{ item.node }}"
      when: not ansible_check_mode

    # Without this marker, a node refuses to start on an empty directory.
    - name: Mark the empty directories as new
      ansible.builtin.copy:
        content: ""
        dest: "{{ __restore_staging }}/{{ item.node }}/.node-new"
        owner: "10002"
        group: root
        mode: "0600"
      loop: "{{ restore_sources | selectattr('source', 'eq', 'nothing') }}"
      loop_control:
        label: "{{ item.node }}"
      when: not ansible_check_mode

    - name: Write the node ID
      ansible.builtin.copy:
        content: "{{ item.node }}\n"
        dest: "{{ __restore_staging }}/{{ item.node }}/.node-id"
        owner: "10002"
        group: root
        mode: "0600"
      loop: "{{ restore_sources }}"
      loop_control:
        label: "{{ item.node }}"
      when: not ansible_check_mode

    - name: Remove the downloaded backups
      ansible.builtin.file:
        path: "{{ __restore_staging }}/{{ item.node }}.store"
        state: absent
      loop: "{{ restore_sources | selectattr('source', 'eq', 'repository') }}"
      loop_control:
        label: "{{ item.node }}"
  rescue:
    - name: Remove the partly staged data
      ansible.builtin.file:
        path: "{{ __restore_staging }}/{{ item.0 }}{{ item.1 }}"
        state: absent
      loop: "{{ restore_nodes | product(['', '.store']) }}"
      loop_control:
        label: "{{ item.0 }}{{ item.1 }}"

    - name: Fail without touching the nodes
      ansible.builtin.fail:
        msg: >-
          {{ ansible_failed_task.name }}: {{ ansible_failed_result.msg | default('') }}
          {{ (ansible_failed_result.results | default([ansible_failed_result])) | map(attribute='stdout', default='')
          | join(' ') }} {{ (ansible_failed_result.results | default([ansible_failed_result])) | map(attribute='stderr',
          default='') | join(' ') }} This run stopped no node and swapped no data, and the staged files were removed.
          Fix the cause and run again. If an earlier run was interrupted, the nodes are as it left them.
      when: ansible_failed_task is defined  # skip hosts that did not fail: any_errors_fatal runs the rescue on them too
