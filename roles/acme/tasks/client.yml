- name: Install dehydrated
  host_packages:
    name: dehydrated

- name: Create the configuration directory
  ansible.builtin.file:
    path: /etc/holdfast/acme
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Write the client's configuration
  ansible.builtin.template:
    src: config.j2
    dest: /etc/holdfast/acme/config
    owner: root
    group: root
    mode: "0644"
  register: __acme_configuration

- name: Install the request, the script and its systemd units
  ansible.builtin.copy:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    owner: root
    group: root
    mode: "{{ item.mode | default('0644') }}"
  loop:
    - {src: "{{ __acme_request_file }}", dest: /etc/holdfast/acme/request.csr}
    - {src: holdfast-acme, dest: /usr/local/lib/holdfast/holdfast-acme, mode: "0755"}
    - {src: holdfast-acme.service, dest: /etc/systemd/system/holdfast-acme.service}
    - {src: holdfast-acme.timer, dest: /etc/systemd/system/holdfast-acme.timer}
  loop_control:
    label: "{{ item.dest }}"
  register: __acme_files

# Restarting the timer orders a certificate at once. A failed order does not fail the deployment: the domain may not be
# delegated yet, and the alert AcmeOrderFails reports it.
- name: Start the timer
  host_units:
    name: holdfast-acme.timer
    state: "{{ 'restarted' if __acme_configuration is changed or __acme_files is changed else 'started' }}"
    enabled: true
    daemon_reload: "{{ __acme_files is changed }}"
  when: not ansible_check_mode
