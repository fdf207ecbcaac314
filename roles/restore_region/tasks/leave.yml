# For a rescue block: removes the staged data, which is a full copy of the users' data, then fails with the original
# error.
- name: Stop the temporary Redis
  ansible.builtin.import_tasks: private_stop.yml

- name: Remove the staged data
  ansible.builtin.import_tasks: remove.yml

- name: Fail with the original error
  ansible.builtin.fail:
    msg: >-
      {{ ansible_failed_task.name }}: {{ ansible_failed_result.msg | default('') }}
      {{ (ansible_failed_result.results | default([ansible_failed_result])) | map(attribute='stderr', default='')
      | join(' ') }} The staged data was removed, and no node was touched.
  when: ansible_failed_task is defined  # skip hosts that did not fail: any_errors_fatal runs the rescue on them too
