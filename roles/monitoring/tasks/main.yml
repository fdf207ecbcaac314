- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Install Prometheus, Alertmanager and the blackbox exporter
  ansible.builtin.import_tasks: install.yml

- name: Configure scraping, alert rules and notifications
  ansible.builtin.import_tasks: configure.yml

- name: Install the dashboards
  ansible.builtin.import_tasks: pages.yml

- name: Start the daemons
  ansible.builtin.import_tasks: run.yml
