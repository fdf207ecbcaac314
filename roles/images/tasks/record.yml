# Pins images_recorded in the lock file, for runs that roll back or return to a known version.
- name: Record the images' digests
  ansible.builtin.copy:
    content: >-
      {{ __images_header
      ~ (images_locked | combine(images_recorded.images, {'sources': __images_sources_now}) | to_nice_yaml) }}
    dest: "{{ images_lock_file }}"
    mode: "0644"
  vars:
    __images_others: >-
      {{ images_locked.sources | default({}) | dict2items | rejectattr('key', 'in', images_recorded.images)
      | items2dict }}
    __images_sources_now: "{{ __images_others | combine(images_recorded.sources) }}"
  delegate_to: localhost
  become: false
  run_once: true
