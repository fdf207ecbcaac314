- name: Create the rules directory
  ansible.builtin.file:
    path: /etc/holdfast/firewall
    state: directory
    owner: root
    group: root
    mode: "0700"

- name: Validate and write the rules
  ansible.builtin.copy:
    content: "{{ lookup('ansible.builtin.template', 'rules.nft.j2') | replace('@hash@', __firewall_hash) }}"
    dest: /etc/holdfast/firewall/candidate.nft
    owner: root
    group: root
    mode: "0600"
    validate: nft --check --file %s
  when: not (ansible_check_mode and __firewall_packages is changed)

- name: Install the firewall's systemd unit
  ansible.builtin.copy:
    src: holdfast-firewall.service
    dest: /etc/systemd/system/holdfast-firewall.service
    owner: root
    group: root
    mode: "0644"
  register: __firewall_unit

- name: Enable the firewall at boot
  ansible.builtin.systemd_service:
    name: holdfast-firewall.service
    enabled: true
    daemon_reload: "{{ __firewall_unit is changed }}"
  when: not (ansible_check_mode and __firewall_unit is changed)

- name: Read the loaded rules
  ansible.builtin.command: nft list table inet holdfast
  register: __firewall_loaded
  changed_when: false
  failed_when: __firewall_loaded.rc not in [0, 1]
  check_mode: false
  when: not (ansible_check_mode and __firewall_packages is changed)
