# An image is named by the hash of its sources: the same sources give the same name, whoever builds them and wherever
# the checkout lies.
- name: Read the sources of the images
  ansible.builtin.find:
    paths: "{{ item.context }}"
    recurse: true
    get_checksum: true
    checksum_algorithm: sha256
    excludes: ["*.pyc", ".env", ".coverage"]
  loop: "{{ images_list }}"
  loop_control:
    label: "{{ item.name }}"
  register: __images_sources
  delegate_to: localhost
  become: false
  check_mode: false

- name: Compute the hash of the sources
  ansible.builtin.set_fact:
    __images_hashes: >-
      {{ __images_hashes | default({})
      | combine({item.item.name: (__images_files | string ~ images_base) | hash('sha256')}) }}
  loop: "{{ __images_sources.results }}"
  loop_control:
    label: "{{ item.item.name }}"
  vars:
    __images_paths: "{{ item.files | map(attribute='path') | map('relpath', item.item.context) }}"
    __images_files: >-
      {{ __images_paths | zip(item.files | map(attribute='checksum')) | rejectattr(0, 'search', __images_ignored)
      | sort }}
