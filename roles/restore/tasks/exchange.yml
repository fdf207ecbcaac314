# Replaces each node's data directory with __restore_new[node] and starts the node. The swap is two renames, so an
# interruption loses neither directory. If the new directory is gone, an earlier run already swapped it in. That node
# may have been repaired since, so it is neither stopped nor checked, only started if necessary.
- name: Find the nodes that are not swapped yet
  ansible.builtin.stat:
    path: "{{ __restore_new[item] }}"
  loop: "{{ restore_nodes }}"
  register: __restore_waiting

- name: Record them
  ansible.builtin.set_fact:
    __restore_exchanged: "{{ __restore_waiting.results | selectattr('stat.exists') | map(attribute='item') | list }}"

- name: Stop the nodes
  ansible.builtin.command: docker stop {{ item }}
  loop: "{{ __restore_exchanged }}"
  changed_when: true

- name: Swap the data directories, saving the old one
  ansible.builtin.shell:
    cmd: |
      set -eu
      new={{ __restore_new[item] | quote }} data={{ (restore_data_directory ~ '/' ~ item) | quote }}
      before="$data".before-{{ restore_run | quote }}
      test -e "$new" || exit 0
      # After an interruption between the renames, Docker creates an empty directory, which need not be saved.
      if test -e "$data" && ! rmdir "$data" 2> /dev/null; then
        if test -e "$before"; then echo "$before already exists and will not be overwritten" >&2; exit 1; fi
        mv --no-target-directory "$data" "$before"
      fi
      mv --no-target-directory "$new" "$data"
      sync --file-system "$data"
  loop: "{{ __restore_exchanged }}"
  changed_when: true

- name: Start the nodes
  ansible.builtin.include_tasks: start.yml

# A node without a guard (nothing was restored) does not vote either.
- name: Read the nodes' guard state
  redis_node_facts:
    names: "{{ [] if ansible_check_mode else __restore_exchanged }}"
    require_running: true
  register: __restore_states

- name: Stop a node that would vote
  ansible.builtin.command: docker stop {{ item }}
  loop: "{{ __restore_states.nodes | rejectattr('state', 'in', ['recovering', '']) | map(attribute='name') }}"
  changed_when: true

- name: Check that no node votes before it is repaired
  ansible.builtin.assert:
    that: __restore_voting | length == 0
    fail_msg: >-
      {% for node in __restore_voting %}{{ node.name }} started as {{ node.state or node.error }}{{ '' if loop.last
      else ', ' }}{% endfor %} instead of recovering and was stopped: it has lost writes and must not vote.
      Its previous data is saved in {{ restore_data_directory }} as <node>.before-{{ restore_run }}.
      For a node restore, run again with -e to=nothing. For a region restore, repeat the command with -e without=<node>.
    quiet: true
  vars:
    __restore_voting: "{{ __restore_states.nodes | rejectattr('state', 'in', ['recovering', '']) }}"
