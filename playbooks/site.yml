# Deploy everything, in dependency order. Idempotent: a second run changes nothing.
#   holdfast-deploy site -i INVENTORY [--check --diff] [--limit HOST] [--tags ROLE]
- name: Run preflight checks
  ansible.builtin.import_playbook: preflight.yml

- name: Prepare the hosts
  ansible.builtin.import_playbook: hosts.yml

- name: Build the images
  ansible.builtin.import_playbook: images.yml

- name: Deploy the zones
  ansible.builtin.import_playbook: zones.yml

- name: Configure DNS
  ansible.builtin.import_playbook: names.yml

- name: Configure backups
  ansible.builtin.import_playbook: backup.yml

- name: Configure monitoring
  ansible.builtin.import_playbook: monitoring.yml

- name: Check the result
  ansible.builtin.import_playbook: _result.yml

- name: Unlock the deployment
  ansible.builtin.import_playbook: _unlock.yml
