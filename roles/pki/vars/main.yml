__pki_octet: "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])"
__pki_address: "^IP:(({{ __pki_octet }}\\.){3}{{ __pki_octet }}|(?=.*:.*:)[0-9A-Fa-f:.]+)$"
__pki_no_addresses: >-
  {{ pki_subject_alternative_names | select('match', 'IP:') | reject('match', __pki_address) | list }}

# The CA is backdated, so that hosts and clients whose clocks are behind the control machine's accept it at once.
__pki_not_before: -1h

__pki_lifetime_seconds: "{{ (pki_certificate_days | float * 86400) | round | int }}"
__pki_renew_before_seconds: "{{ (pki_renew_before_days | float * 86400) | round | int }}"
__pki_distributor_names: "{{ pki_distributors | map(attribute='name') | list }}"
__pki_distributes: "{{ inventory_hostname in __pki_distributor_names }}"
__pki_settings:
  host: "{{ inventory_hostname }}"
  names: "{{ pki_subject_alternative_names }}"
  services: "{{ pki_certificates | map(attribute='name') | list }}"
  lifetime: "{{ __pki_lifetime_seconds }}"
  distributors: "{{ pki_distributors | rejectattr('name', 'eq', inventory_hostname) | list }}"
  port: "{{ pki_port | int }}"
  public_names: "{{ pki_public_names }}"

# The files that ca.yml creates.
__pki_new_ca_file: "{{ pki_ca_file }}"
__pki_new_ca_key_file: "{{ pki_ca_key_file }}"

# Holds the non-signing CA during a rotation: first the new one, then the old one until it is no longer trusted.
__pki_rotation: "{{ pki_ca_key_file | dirname }}/rotation"
__pki_stage_reached: >-
  {{ 'accept' if (__pki_rotation ~ '/new.pem') is file else 'use' if (__pki_rotation ~ '/old.pem') is file else '' }}
__pki_ca_steps:
  accept: 'openssl x509 -in "$1" > bundle; cat new.pem >> bundle; mv bundle "$1"'
  use: >-
    if test ! -e old.pem; then cp "$2" old.key; openssl x509 -in "$1" > old; mv old old.pem; fi;
    cat new.pem old.pem > bundle; cp new.key key; mv key "$2"; mv bundle "$1"; rm new.key new.pem
  drop: 'openssl x509 -in "$1" > bundle; mv bundle "$1"'
