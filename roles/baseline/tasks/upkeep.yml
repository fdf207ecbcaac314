- name: Configure automatic security updates
  ansible.builtin.copy:
    src: unattended-upgrades.conf
    dest: /etc/apt/apt.conf.d/60holdfast-unattended-upgrades
    owner: root
    group: root
    mode: "0644"
    validate: env APT_CONFIG=%s apt-config dump

- name: Enable the update timers
  host_units:
    name: [apt-daily.timer, apt-daily-upgrade.timer]
    state: started
    enabled: true

- name: Write the journal's limits
  host_files:
    owner: root
    group: root
    files:
      - directory: /etc/systemd/journald.conf.d
        mode: "0755"
      - dest: /etc/systemd/journald.conf.d/60-holdfast.conf
        template: journald.conf.j2
        mode: "0644"
  notify: Restart the journal

- name: Configure chrony
  ansible.builtin.import_tasks: time.yml
  when: baseline_keeps_time | bool and not (ansible_check_mode and __baseline_packages is changed)

- name: Start the time service
  host_units:
    name: chrony
    state: started
    enabled: true
  when: baseline_keeps_time | bool and not (ansible_check_mode and __baseline_packages is changed)
