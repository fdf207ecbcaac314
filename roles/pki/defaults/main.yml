pki_certificates: []
pki_ca_days: 1825
pki_certificate_days: 90
pki_renew_before_days: "{{ [60, [pki_certificate_days | int * 2 // 3, 30 if pki_certificate_days | int > 30 else 0] | max] | min }}"
pki_accepts_new_ca: false
pki_ca_stage: "{{ stage | default('') }}"
pki_roles: []
pki_endpoints: []
pki_seen_from: ""
