# Prometheus reads these on every request, so no reload is needed.
- name: Write the dashboards and alert runbooks
  host_files:
    owner: root
    group: root
    files:
      - dest: "/etc/holdfast/monitoring/consoles/{{ item.name }}.html"
        template: "{{ item.template | default('page_panels') }}.html.j2"
        mode: "0644"
        loop: >-
          {{ [{'name': 'start', 'title': 'Overview', 'template': 'page_start'},
          {'name': 'alerts', 'title': 'Alert runbooks', 'template': 'page_alerts'}] + __monitoring_pages }}

# Prometheus's menu links to index.html if it exists.
- name: Link the overview from Prometheus's menu
  ansible.builtin.file:
    path: /etc/holdfast/monitoring/consoles/index.html
    src: start.html
    state: link
    force: "{{ ansible_check_mode }}"
