- name: Render the rules
  ansible.builtin.set_fact:
    __firewall_rules: "{{ lookup('rendered', 'rules.nft.j2') }}"

- name: Validate and write the rules, and install their unit
  host_files:
    owner: root
    group: root
    files:
      - directory: /etc/holdfast/firewall
        mode: "0700"
      - dest: /etc/holdfast/firewall/candidate.nft
        content: "{{ __firewall_rules | replace('@hash@', __firewall_hash) }}"
        mode: "0600"
        validate: nft --check --file %s
        when: not (ansible_check_mode and __firewall_packages is changed)
      - dest: /etc/systemd/system/holdfast-firewall.service
        src: holdfast-firewall.service
        mode: "0644"
  register: __firewall_files

- name: Enable the firewall at boot
  host_units:
    name: holdfast-firewall.service
    enabled: true
    daemon_reload: "{{ __firewall_files is changed }}"
  when: not (ansible_check_mode and __firewall_files is changed)

- name: Read the loaded rules
  ansible.builtin.command: nft list table inet holdfast
  register: __firewall_loaded
  changed_when: false
  failed_when: __firewall_loaded.rc not in [0, 1]
  check_mode: false
  when: not (ansible_check_mode and __firewall_packages is changed)
