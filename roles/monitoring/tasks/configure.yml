# Repeats the preflight check, which cannot run amtool on a new host.
- name: Verify the alert receivers
  ansible.builtin.include_tasks: receivers.yml
  when: not __monitoring_amtool.checked | default(false)

- name: Create the configuration directories
  ansible.builtin.file:
    path: "/etc/holdfast/monitoring{{ item }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop: ["", /rules, /consoles, /templates]

- name: Write the password for requests between monitors
  ansible.builtin.copy:
    content: "{{ monitoring_password }}"
    dest: /etc/holdfast/monitoring/password
    owner: prometheus
    group: root
    mode: "0400"
  diff: false
  no_log: true
  when: not (ansible_check_mode and __monitoring_packages is changed)

# bcrypt hashes are salted, so rehash only if the stored hash does not match the password.
- name: Write the password hashes, or show why htpasswd refuses
  block:
    - name: Hash the operator and host passwords
      ansible.builtin.shell:
        cmd: |
          set -e
          umask 077; file=/etc/holdfast/monitoring/users; touch "$file"
          while IFS= read -r name && IFS= read -r password; do
            htpasswd -v -i "$file" "$name" <<< "$password" 2> /dev/null ||
              { htpasswd -B -i "$file" "$name" <<< "$password" && echo made; }
            grep "^$name:" "$file"
          done
        executable: /bin/bash
        stdin: "{{ __monitoring_accounts | flatten | join('\n') }}"
      register: __monitoring_users
      changed_when: "'made' in __monitoring_users.stdout_lines"
      no_log: true
  rescue:
    - name: Stop with the error of htpasswd
      ansible.builtin.fail:
        msg: >-
          htpasswd refused monitoring_username or monitoring_password:
          {{ __monitoring_users.stderr | default('it did not run') }}. Correct the value, then run this again.

# Hosts may read metrics and alerts, but only operators may create silences. `users` is the number of hashes to include,
# which keeps the hashes out of the loop items.
- name: Configure TLS and basic authentication
  ansible.builtin.template:
    src: web.yml.j2
    dest: "/etc/holdfast/monitoring/{{ item.dest }}"
    owner: prometheus
    group: root
    mode: "0400"
    validate: promtool check web-config %s
  loop:
    - {dest: web.yml, users: 2}
    - {dest: alertmanager-web.yml, users: 1}
  loop_control:
    label: "{{ item.dest }}"
  vars:
    __monitoring_hashes: "{{ __monitoring_users.stdout_lines | default([]) | reject('eq', 'made') | list }}"
  diff: false
  when: not ansible_check_mode

- name: Write the alert rules
  ansible.builtin.template:
    src: rules.yml.j2
    dest: /etc/holdfast/monitoring/rules/rules.yml
    owner: root
    group: root
    mode: "0644"
    validate: "{{ omit if ansible_check_mode else 'promtool check rules %s' }}"

- name: Validate and write the configuration files
  ansible.builtin.template:
    src: "{{ item.src }}.j2"
    dest: "{{ item.dest | default('/etc/holdfast/monitoring/' ~ item.src) }}"
    owner: root
    group: root
    mode: "0644"
    validate: "{{ omit if ansible_check_mode else item.check | default(omit) }}"
  loop:
    - {src: settings.yml, dest: /etc/holdfast/monitoring/rules/settings.yml, check: promtool check rules %s}
    - {src: cluster.yml}
    - {src: amtool.yml}
    - {src: tool.yml, dest: /etc/prometheus/amtool.yml}
    - {src: blackbox.yml, check: prometheus-blackbox-exporter --config.check --config.file=%s}
    - {src: scrape.yml, check: promtool check config --syntax-only %s}
    - {src: prometheus.yml, check: promtool check config --syntax-only %s}
  loop_control:
    label: "{{ item.src }}"

- name: Write the notification templates
  ansible.builtin.copy:
    content: "{{ __monitoring_templates[item] }}"
    dest: "/etc/holdfast/monitoring/templates/{{ item }}"
    owner: prometheus
    group: root
    mode: "0400"
  loop: "{{ __monitoring_templates | list }}"
  diff: false
  when: not (ansible_check_mode and __monitoring_packages is changed)

# Omit no_log, which would hide amtool's error message. That message cannot quote a secret, because amtool has already
# accepted the receivers.
- name: Configure Alertmanager's routes and receivers
  ansible.builtin.template:
    src: alertmanager.yml.j2
    dest: /etc/holdfast/monitoring/alertmanager.yml
    owner: prometheus
    group: root
    mode: "0400"
    validate: "{{ omit if ansible_check_mode else 'amtool check-config %s' }}"
  diff: false
  when: not (ansible_check_mode and __monitoring_packages is changed)

- name: Write the list of monitors for holdfast health
  ansible.builtin.copy:
    content: "{{ {'hosts': {}, 'monitors': monitoring_readers | combine({'ca_file': '/ca.pem'})} | to_json }}"
    dest: /etc/holdfast/monitoring/readers.json
    owner: root
    group: root
    mode: "0400"
  diff: false
  no_log: true
  when: monitoring_health_image | length > 0

- name: Install the holdfast health command
  ansible.builtin.template:
    src: holdfast.j2
    dest: /usr/local/sbin/holdfast
    owner: root
    group: root
    mode: "0755"
  when: monitoring_health_image | length > 0

- name: Write the daemons' command-line options
  ansible.builtin.template:
    src: "{{ item.src }}.env.j2"
    dest: "/etc/default/{{ item.dest }}"
    owner: root
    group: root
    mode: "0644"
  loop:
    - {src: prometheus, dest: prometheus}
    - {src: alertmanager, dest: prometheus-alertmanager}
    - {src: blackbox, dest: prometheus-blackbox-exporter}
  loop_control:
    label: "{{ item.dest }}"
