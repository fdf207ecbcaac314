pki_certificates: []
pki_ca_days: 1825
pki_certificate_days: 90
pki_renew_before_days: "{{ [60, pki_certificate_days | float * 2 / 3] | min }}"
pki_supply_days: 730
pki_distributors: []
pki_hosts: []
pki_port: 8200
pki_public_names: []
pki_accepts_new_ca: false
pki_ca_stage: "{{ stage | default('') }}"
pki_roles: []
pki_endpoints: []
pki_seen_from: ""
