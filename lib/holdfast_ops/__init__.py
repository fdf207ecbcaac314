"""The deployment's logic, which runs on the control machine. Commands and Ansible plugins are adapters over it."""
