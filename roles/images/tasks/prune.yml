- name: Assert that images are recorded
  ansible.builtin.assert:
    that: images_kept | length > 0
    fail_msg: "{{ images_lock_file }} lists no image, so all of them would count as unused. Restore it from Git."
    quiet: true

- name: Remove the superseded images
  images_prune:
    registry: "{{ images_registry_address }}"
    keep: "{{ images_kept }}"
    username: "{{ images_registry_username if images_registry_is_here | bool else omit }}"
    password: "{{ images_registry_password if images_registry_is_here | bool else omit }}"
    ca_file: /etc/docker/certs.d/{{ images_registry_address }}/ca.crt
  register: __images_pruned

- name: Free their layers in the registry and the build cache
  ansible.builtin.command: "{{ item }}"
  loop:
    - docker-registry garbage-collect /etc/docker/registry/config.yml
    - docker builder prune --all --force
  changed_when: true
  when: images_registry_is_here | bool and __images_pruned.removed | length > 0
