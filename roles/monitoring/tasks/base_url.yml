- name: Assert that the runbook base URL is absolute
  ansible.builtin.assert:
    that: not monitoring_runbook_base_url or monitoring_runbook_base_url is match(__monitoring_url_pattern)
    fail_msg: >-
      monitoring_runbook_base_url is not an absolute URL without credentials, query or fragment. Set it to the directory
      that serves alerts.html, such as https://wiki.example.net/holdfast, or leave it empty to link to Prometheus.
    quiet: true
  vars:
    __monitoring_url_pattern: 'https?://[\w\[][\w.~:/%+\[\]-]*\Z'
