# Each operator's own directory, outside the repository, for logs, copies of the run records and tokens to hand out.
production_state_dir: "{{ lookup('ansible.builtin.env', 'HOME') }}/holdfast-production"
