# Repeats the preflight check, which cannot run amtool on a new host.
- name: Verify the alert receivers
  ansible.builtin.include_tasks: receivers.yml
  when: not __monitoring_amtool.checked | default(false)

- name: Create the directories, and write the password for requests between monitors
  host_files:
    owner: root
    group: root
    files:
      - directory: /etc/holdfast/monitoring
        mode: "0755"
      - directory: /etc/holdfast/monitoring/rules
        mode: "0755"
      - directory: /etc/holdfast/monitoring/consoles
        mode: "0755"
      - directory: /etc/holdfast/monitoring/templates
        mode: "0755"
      - dest: /etc/holdfast/monitoring/password
        content: "{{ monitoring_password }}"
        owner: prometheus
        mode: "0400"
        secret: true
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
  host_files:
    owner: root
    group: root
    files:
      - dest: "/etc/holdfast/monitoring/{{ item.dest }}"
        template: web.yml.j2
        owner: prometheus
        mode: "0400"
        validate: promtool check web-config %s
        secret: true
        loop:
          - {dest: web.yml, users: 2}
          - {dest: alertmanager-web.yml, users: 1}
  vars:
    __monitoring_hashes: "{{ __monitoring_users.stdout_lines | default([]) | reject('eq', 'made') | list }}"
  when: not ansible_check_mode

- name: Validate and write the configuration files
  host_files:
    owner: root
    group: root
    files:
      - dest: /etc/holdfast/monitoring/rules/rules.yml
        template: rules.yml.j2
        mode: "0644"
        validate: promtool check rules %s
      - dest: /etc/holdfast/monitoring/rules/settings.yml
        template: settings.yml.j2
        mode: "0644"
        validate: promtool check rules %s
      - dest: /etc/holdfast/monitoring/cluster.yml
        template: cluster.yml.j2
        mode: "0644"
      - dest: /etc/holdfast/monitoring/amtool.yml
        template: amtool.yml.j2
        mode: "0644"
      - dest: /etc/prometheus/amtool.yml
        template: tool.yml.j2
        mode: "0644"
      - dest: /etc/holdfast/monitoring/blackbox.yml
        template: blackbox.yml.j2
        mode: "0644"
        validate: prometheus-blackbox-exporter --config.check --config.file=%s
      - dest: /etc/holdfast/monitoring/scrape.yml
        template: scrape.yml.j2
        mode: "0644"
        validate: promtool check config --syntax-only %s
      - dest: /etc/holdfast/monitoring/prometheus.yml
        template: prometheus.yml.j2
        mode: "0644"
        validate: promtool check config --syntax-only %s
      - dest: "/etc/holdfast/monitoring/templates/{{ item }}"
        content: "{{ __monitoring_templates[item] }}"
        owner: prometheus
        mode: "0400"
        secret: true
        loop: "{{ __monitoring_templates | list }}"
        when: not (ansible_check_mode and __monitoring_packages is changed)
      # amtool's error message is shown. It cannot quote a secret, because amtool has already accepted the receivers.
      - dest: /etc/holdfast/monitoring/alertmanager.yml
        template: alertmanager.yml.j2
        owner: prometheus
        mode: "0400"
        validate: amtool check-config %s
        secret: true
        when: not (ansible_check_mode and __monitoring_packages is changed)
      # The command `holdfast health`, and the monitors that it asks.
      - dest: /etc/holdfast/monitoring/readers.json
        content: "{{ {'hosts': {}, 'monitors': monitoring_readers | combine({'ca_file': '/ca.pem'})} | to_json }}"
        mode: "0400"
        secret: true
        when: monitoring_health_image | length > 0
      - dest: /usr/local/sbin/holdfast
        template: holdfast.j2
        mode: "0755"
        when: monitoring_health_image | length > 0
      - dest: /etc/default/prometheus
        template: prometheus.env.j2
        mode: "0644"
      - dest: /etc/default/prometheus-alertmanager
        template: alertmanager.env.j2
        mode: "0644"
      - dest: /etc/default/prometheus-blackbox-exporter
        template: blackbox.env.j2
        mode: "0644"
