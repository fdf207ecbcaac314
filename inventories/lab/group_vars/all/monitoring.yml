# Two monitors scrape all hosts. With false, neither monitors nor exporters are installed.
monitoring_wanted: true
monitoring_password: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/monitoring_password') }}"
