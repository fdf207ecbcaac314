# Runs on the control machine and exports the files for a user's own Prometheus and Grafana.
- name: Check the runbook base URL
  ansible.builtin.import_tasks: base_url.yml

- name: Create the directories
  ansible.builtin.file:
    path: "{{ monitoring_files_directory }}/{{ item }}"
    state: directory
    mode: "0755"
  loop: [prometheus, grafana]

- name: Export the Prometheus configuration and the alert runbooks
  ansible.builtin.template:
    src: "{{ item.src }}.j2"
    dest: "{{ monitoring_files_directory }}/{{ item.dest }}"
    mode: "0644"
  loop:
    - {src: files.md, dest: README.md}
    - {src: page_alerts.html, dest: prometheus/alerts.html, title: Holdfast alert runbooks, standalone: true}
    - {src: rules.yml, dest: prometheus/rules.yml}
    - {src: settings.yml, dest: prometheus/settings.yml}
    - {src: scrape.yml, dest: prometheus/scrape.yml}
    - {src: blackbox.yml, dest: prometheus/blackbox.yml}
    - {src: grafana.yml, dest: grafana/holdfast.yml}
  loop_control:
    label: "{{ item.dest }}"

- name: Export the Grafana dashboards
  ansible.builtin.template:
    src: grafana.json.j2
    dest: "{{ monitoring_files_directory }}/grafana/{{ item.name }}.json"
    mode: "0644"
  loop: "{{ __monitoring_pages }}"
  loop_control:
    label: "{{ item.name }}"
