# Run after issue.yml has run on all hosts of the play. No host stores its own future certificates, because an intruder
# would get them together with their keys.
- name: Store the other hosts' future certificates
  pki_supply:
    directory: /var/lib/holdfast-certificates
    hosts: "{{ pki_hosts | difference([inventory_hostname]) if __pki_distributes else [] }}"
    issued: "{{ ansible_play_hosts | map('extract', hostvars, '__pki_issued') | list if __pki_distributes else [] }}"
    seconds: "{{ pki_supply_days | int * 86400 }}"
    ca_file: "{{ pki_ca_file }}"
    ca_key_file: "{{ pki_ca_key_file }}"
    ca_passphrase: "{{ pki_ca_passphrase }}"
  register: __pki_supplied

- name: Install the systemd units
  host_files:
    owner: root
    group: root
    files:
      - dest: "/etc/systemd/system/holdfast-certificates-{{ item }}"
        template: "holdfast-certificates-{{ item }}.j2"
        mode: "0644"
        loop: [renew.service, renew.timer, serve.service]
  register: __pki_units

# On a host that is not a distributor, __pki_supplied is changed only if the host used to be one.
- name: Start or stop the distributor
  host_units:
    name: holdfast-certificates-serve.service
    state: >-
      {{ 'stopped' if not __pki_distributes else 'restarted' if __pki_units is changed or __pki_programs is changed
      else 'started' }}
    enabled: "{{ __pki_distributes }}"
    daemon_reload: "{{ __pki_units is changed }}"
  when: not ansible_check_mode and (__pki_distributes or __pki_supplied is changed)

- name: Start the renewal timer
  host_units:
    name: holdfast-certificates-renew.timer
    state: "{{ 'restarted' if __pki_units is changed else 'started' }}"
    enabled: true
    daemon_reload: "{{ __pki_units is changed }}"
  when: not ansible_check_mode
