# The CA stays on the control machine; its key is encrypted. Clients that talk to the edges need pki_ca_file.
pki_ca_file: "{{ production_state_dir }}/pki/ca.pem"
pki_ca_key_file: "{{ production_state_dir }}/pki/ca.key"

# Life of a certificate and when a run of site.yml renews it, in days. Nothing renews them between runs: run site.yml
# more often than pki_renew_before_days, or nodes and edges refuse each other on the day the certificates end.
pki_certificate_days: 90
pki_renew_before_days: 60
