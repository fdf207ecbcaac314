- name: Create the directories
  host_files:
    owner: root
    group: root
    files:
      - directory: /etc/holdfast
        mode: "0755"
      - directory: /etc/holdfast/dns_failover
        mode: "0755"
      - directory: /usr/local/lib/holdfast
        mode: "0755"
  register: __dns_failover_directories

- name: Install the edges' CA certificate
  ansible.builtin.import_tasks: authority.yml

# The health checker restarts itself when its script, its settings or the CA certificate changes.
- name: Install the health checker and its settings
  host_files:
    owner: root
    group: root
    files:
      - dest: /usr/local/lib/holdfast/dns-failover-watch
        src: dns-failover-watch
        mode: "0755"
      - dest: /etc/holdfast/dns_failover/watch.json
        template: watch.json.j2
        mode: "0644"

- name: Install the health checker's unit
  ansible.builtin.copy:
    src: holdfast-dns-watch.service
    dest: /etc/systemd/system/holdfast-dns-watch.service
    owner: root
    group: root
    mode: "0644"
  register: __dns_failover_watch_unit

- name: Install the gdnsd start gate
  host_files:
    owner: root
    group: root
    files:
      - directory: /etc/systemd/system/gdnsd.service.d
        mode: "0755"
      - dest: /usr/local/lib/holdfast/dns-failover-gate
        src: dns-failover-gate
        mode: "0755"
      - dest: /etc/systemd/system/gdnsd.service.d/holdfast.conf
        template: gdnsd.conf.j2
        mode: "0644"

# Keeps this server's region, unless another name server has a higher epoch. The initial region applies only if no
# server has one.
- name: Validate and install the configuration and zone
  dns_failover_serve:
    domain: "{{ dns_failover_domain }}"
    config: "{{ lookup('rendered', 'config.j2') }}"
    zone: "{{ lookup('rendered', 'zone.j2') }}"
    region: "{{ dns_failover_initial_region }}"
    epoch: "{{ dns_failover_initial_epoch | int }}"
    moves: false
    known_region: "{{ __dns_failover_highest.region }}"
    known_epoch: "{{ __dns_failover_highest.epoch }}"
  register: __dns_failover_served
  when: not (ansible_check_mode and (__dns_failover_packages is changed or __dns_failover_directories is changed))
