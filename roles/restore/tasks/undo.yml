# Swaps back the data that the run restore_undo saved, and saves the current data as <node>.before-<this run>. The nodes
# then lack all later writes, so they start as `recovering`. Needs undo_find.yml.
- name: Mark the saved data as recovering
  ansible.builtin.command:
    argv: "{{ ['docker', 'run', '--rm'] + __restore_container + [restore_image, 'backup', 'mark', '--directory',
      restore_data_directory ~ '/' ~ item.item ~ '.before-' ~ restore_undo] }}"
  loop: "{{ __restore_kept.results | selectattr('stat.exists') }}"
  loop_control:
    label: "{{ item.item }}"
  changed_when: true

- name: Write the node ID
  ansible.builtin.copy:
    content: "{{ item.item }}\n"
    dest: "{{ restore_data_directory }}/{{ item.item }}.before-{{ restore_undo }}/.node-id"
    owner: "10002"
    group: root
    mode: "0600"
  loop: "{{ __restore_kept.results | selectattr('stat.exists') }}"
  loop_control:
    label: "{{ item.item }}"

- name: Record the run being undone, so that an interrupted undo can resume
  ansible.builtin.copy:
    content: "{{ restore_undo }}"
    dest: "{{ restore_data_directory }}/{{ item.item }}.before-{{ restore_undo }}/.put-back"
    owner: "10002"
    group: root
    mode: "0600"
  loop: "{{ __restore_kept.results | selectattr('stat.exists') }}"
  loop_control:
    label: "{{ item.item }}"

- name: Swap the data
  ansible.builtin.include_tasks: exchange.yml
  vars:
    __restore_new: >-
      {{ dict(restore_nodes | zip(restore_nodes | map('regex_replace', '^', restore_data_directory ~ '/')
         | map('regex_replace', '$', '.before-' ~ restore_undo))) }}
