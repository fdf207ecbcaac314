# Where new client tokens are written, one per file. Distribute them, then delete all except drill_authorization_file from this machine.
rotation_handout_directory: "{{ production_state_dir }}/tokens"
