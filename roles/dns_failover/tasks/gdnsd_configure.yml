- name: Create the directories
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop: [/etc/holdfast, /etc/holdfast/dns_failover, /usr/local/lib/holdfast]
  register: __dns_failover_directories

- name: Install the edges' CA certificate
  ansible.builtin.import_tasks: authority.yml

# The health checker restarts itself when its script, its settings or the CA certificate changes.
- name: Install the health checker
  ansible.builtin.copy:
    src: dns-failover-watch
    dest: /usr/local/lib/holdfast/dns-failover-watch
    owner: root
    group: root
    mode: "0755"

- name: Configure the health checker
  ansible.builtin.template:
    src: watch.json.j2
    dest: /etc/holdfast/dns_failover/watch.json
    owner: root
    group: root
    mode: "0644"

- name: Install the health checker's unit
  ansible.builtin.copy:
    src: holdfast-dns-watch.service
    dest: /etc/systemd/system/holdfast-dns-watch.service
    owner: root
    group: root
    mode: "0644"
  register: __dns_failover_watch_unit

- name: Create the gdnsd drop-in directory
  ansible.builtin.file:
    path: /etc/systemd/system/gdnsd.service.d
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Install the gdnsd start gate
  ansible.builtin.copy:
    src: dns-failover-gate
    dest: /usr/local/lib/holdfast/dns-failover-gate
    owner: root
    group: root
    mode: "0755"

- name: Install the gdnsd drop-in
  ansible.builtin.template:
    src: gdnsd.conf.j2
    dest: /etc/systemd/system/gdnsd.service.d/holdfast.conf
    owner: root
    group: root
    mode: "0644"

# Keeps this server's region, unless another name server has a higher epoch. The initial region applies only if no
# server has one.
- name: Validate and install the configuration and zone
  dns_failover_serve:
    domain: "{{ dns_failover_domain }}"
    config: "{{ lookup('ansible.builtin.template', 'config.j2') }}"
    zone: "{{ lookup('ansible.builtin.template', 'zone.j2') }}"
    region: "{{ dns_failover_initial_region }}"
    epoch: "{{ dns_failover_initial_epoch | int }}"
    moves: false
    known_region: "{{ __dns_failover_highest.region }}"
    known_epoch: "{{ __dns_failover_highest.epoch }}"
  register: __dns_failover_served
  when: not (ansible_check_mode and (__dns_failover_packages is changed or __dns_failover_directories is changed))
