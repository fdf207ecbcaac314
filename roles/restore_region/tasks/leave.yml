# For a rescue: what was made for this run is removed, as it is a copy of all data; and the run fails with the words of the task that failed.
- name: Stop the temporary Redis
  ansible.builtin.import_tasks: private_stop.yml

- name: Remove the staged data
  ansible.builtin.import_tasks: remove.yml

- name: Fail with the original error
  ansible.builtin.fail:
    msg: >-
      {{ ansible_failed_task.name }}: {{ ansible_failed_result.msg | default('') }}
      {{ (ansible_failed_result.results | default([ansible_failed_result])) | map(attribute='stderr', default='') | join(' ') }}
      The staged data was removed, and no node was touched.
  when: ansible_failed_task is defined  # any_errors_fatal also sends the other hosts here
