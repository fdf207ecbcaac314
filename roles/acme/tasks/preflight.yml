- name: Validate the ACME directory
  ansible.builtin.assert:
    that: acme_directory_url is match('https://[^/ ]+/\\S*$')
    fail_msg: >-
      acme_directory_url is '{{ acme_directory_url }}'. Use a URL such as
      https://acme-v02.api.letsencrypt.org/directory.
    quiet: true

- name: Assert that the terms of service are accepted
  ansible.builtin.assert:
    that: acme_accepts_terms | bool
    fail_msg: >-
      An ACME account needs your consent. Read the terms of service that {{ acme_directory_url }} links to, then set
      acme_accepts_terms: true.
    quiet: true
