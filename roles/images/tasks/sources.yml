- name: Compute the hash of each image's sources
  ansible.builtin.set_fact:
    __images_hashes: "{{ images_list | source_hashes(images_base) }}"
