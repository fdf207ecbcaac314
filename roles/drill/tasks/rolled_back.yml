# The last step of a drill's rollback, once the fault has ended and any fence is lifted.
- name: Check as a client that the service is back
  ansible.builtin.import_tasks: client.yml
  vars:
    __drill_client_retries: 60  # hosts may have only just booted
    __drill_client_keeps_keys: true  # a write that timed out at a starting instance is applied once that serves

- name: Remove the drill's keys
  ansible.builtin.import_tasks: remove_keys.yml

- name: End the silence once the drill's alerts have resolved
  ansible.builtin.include_role:
    name: monitoring
    tasks_from: expire
