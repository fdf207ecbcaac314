# How the lab's hosts are reached; user, key and known hosts come from state.py.
ansible_host: "{{ lab_address_prefix }}.{{ lab_host_number }}"
mitogen_ssh_compression: false  # they are on this machine
