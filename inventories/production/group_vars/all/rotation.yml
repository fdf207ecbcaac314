# Where new client tokens are written, one per file. Distribute them, then delete them from this machine.
rotation_handout_directory: "{{ production_state_dir }}/tokens"
