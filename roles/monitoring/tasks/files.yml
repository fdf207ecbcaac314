# On the control machine: what a company's own Prometheus and Grafana need.
- name: Create the directories
  ansible.builtin.file:
    path: "{{ monitoring_files_directory }}/{{ item }}"
    state: directory
    mode: "0755"
  loop: [prometheus, grafana]

- name: Write the rules
  ansible.builtin.template:
    src: rules.yml.j2
    dest: "{{ monitoring_files_directory }}/prometheus/rules.yml"
    mode: "0644"

- name: Write what is scraped and what goes where
  ansible.builtin.template:
    src: "{{ item.src }}.j2"
    dest: "{{ monitoring_files_directory }}/{{ item.dest }}"
    mode: "0644"
  loop:
    - {src: files.md, dest: README.md}
    - {src: settings.yml, dest: prometheus/settings.yml}
    - {src: scrape.yml, dest: prometheus/scrape.yml}
    - {src: blackbox.yml, dest: prometheus/blackbox.yml}
    - {src: grafana.yml, dest: grafana/holdfast.yml}
  loop_control:
    label: "{{ item.dest }}"

- name: Write the pages for Grafana
  ansible.builtin.template:
    src: grafana.json.j2
    dest: "{{ monitoring_files_directory }}/grafana/{{ item.name }}.json"
    mode: "0644"
  loop: "{{ __monitoring_pages }}"
  loop_control:
    label: "{{ item.name }}"
