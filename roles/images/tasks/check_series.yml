# Compares the image that check.yml has just inspected with the recorded one, which refresh.yml has inspected.
- name: Assert that an update keeps the Redis release series
  ansible.builtin.assert:
    that: __images_series | unique | length == 1
    fail_msg: >-
      The new {{ image.name }} image has Redis {{ __images_series[1] }} instead of {{ __images_series[0] }}.
      Nodes cannot be rolled back, so it was not pushed. Read Redis's release notes, remove {{ image.name }} from
      {{ images_lock_file }}, and run holdfast-deploy site -i INVENTORY.
    quiet: true
  vars:
    __images_series: >-
      {{ [__images_contents[images_locked[image.name]], __images_held.stdout] | map('redis_series') | list }}
  when: images_locked[image.name] | default('') in __images_contents
