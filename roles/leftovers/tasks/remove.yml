- name: Remove the named leftovers
  leftovers:
    nodes: "{{ leftovers_nodes }}"
    data: "{{ leftovers_data_directory }}"
    store: "{{ leftovers_store_directory }}"
    images: "{{ leftovers_images }}"
    remove: "{{ __leftovers_mine | map('regex_replace', '^' ~ inventory_hostname | regex_escape ~ ' ', '') }}"
  vars:
    __leftovers_mine: "{{ leftovers_removed | select('match', inventory_hostname | regex_escape ~ ' ') }}"
  when: __leftovers_mine | length > 0
