# Certificates are stored only on the hosts, so that every operator's control machine sees the same ones.
- name: Sign the certificates on the control machine
  pki_issue:
    directory: /etc/holdfast/tls
    stem: "{{ __pki_stem | default('tls') }}"
    services: "{{ __pki_settings.services }}"
    host: "{{ inventory_hostname }}"
    names: "{{ pki_subject_alternative_names }}"
    lifetime: "{{ __pki_lifetime_seconds }}"
    renew_before: "{{ __pki_renew_before_seconds }}"
    ca_file: "{{ pki_ca_file }}"
    ca_key_file: "{{ pki_ca_key_file }}"
    ca_passphrase: "{{ pki_ca_passphrase }}"
  register: __pki_issued
  changed_when: __pki_issued is changed and __pki_dry_run is undefined
