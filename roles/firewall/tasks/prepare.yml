- name: Install nftables
  ansible.builtin.import_tasks: install.yml

- name: Roll back rules that an interrupted run left unconfirmed
  ansible.builtin.import_tasks: revert.yml

- name: Write the rules
  ansible.builtin.import_tasks: configure.yml

- name: Note whether the loaded rules are outdated
  ansible.builtin.set_fact:
    firewall_outdated: >-
      {{ __firewall_loaded.stdout | default('') is not search(__firewall_hash)
         or 'firewall' in inspection_found.differences | default([]) | map(attribute='area') }}
