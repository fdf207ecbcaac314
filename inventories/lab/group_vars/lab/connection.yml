# SSH connection settings. The user, key and known hosts come from state.py.
ansible_host: "{{ lab_address_prefix }}.{{ lab_host_number }}"
mitogen_ssh_compression: false  # the hosts are local
baseline_operators_directory: "{{ lab_state_dir }}/ssh/operators"
