# Adds the recorded images that have security updates to __images_wanted.
- name: List the pending updates of recorded and rolled-back images
  ansible.builtin.command:
    argv: "{{ __images_shell + [item, '-s'] }}"
    stdin: "{{ lookup('ansible.builtin.file', role_path ~ '/files/inspect.sh') }}"
  loop: >-
    {{ __images_present.results | selectattr('status', 'eq', 200) | map(attribute='item.name')
    | images_to_inspect(images_locked, images_left) }}
  register: __images_inspected
  changed_when: false
  failed_when: __images_inspected.rc != 0 and item in images_locked.values()  # a rolled-back image may be gone
  until: __images_inspected.rc == 0 or item not in images_locked.values()
  retries: 2
  delay: 5
  check_mode: false

- name: Choose the images to rebuild
  ansible.builtin.set_fact:
    __images_wanted: "{{ __images_wanted + __images_updates.rebuild }}"

- name: Report the images with security updates
  ansible.builtin.debug:
    msg: "{{ __images_updates.lines }}"
