- name: Check the certificate settings
  assert_all:
    checks:
      - that: pki_ca_passphrase | length >= 16
        fail_msg: >-
          pki_ca_passphrase is empty or shorter than 16 characters. Set vault_pki_ca_passphrase in the inventory's
          vault.

      - that: __pki_lifetime_seconds > __pki_renew_before_seconds
        fail_msg: >-
          pki_certificate_days ({{ pki_certificate_days }}) must be more than pki_renew_before_days
          ({{ pki_renew_before_days }}).

      - that: pki_distributors | length != 1
        fail_msg: >-
          Only {{ __pki_distributor_names | join }} distributes certificates, and no host stores its own.
          List three hosts in certificate_distributors.

      - that: __pki_no_addresses | length == 0
        fail_msg: >-
          {{ inventory_hostname }}: pki_subject_alternative_names has {{ __pki_no_addresses | join(', ') }}, which
          is not an IP address. Set the host's variable address to its own IP address; it defaults to ansible_host.
          Its services listen on it, and their certificates contain it.

- name: Assert that the CA is usable and trusted by the host
  ansible.builtin.import_tasks: preflight_ca.yml
