# The CA stays on the control machine, and its key is encrypted. Clients need pki_ca_file to verify the edges.
pki_ca_file: "{{ production_state_dir }}/pki/ca.pem"
pki_ca_key_file: "{{ production_state_dir }}/pki/ca.key"

# Certificate lifetime, and how long before expiry `holdfast-deploy site` renews a certificate, in days. Nothing renews them between runs, so deploy at least
# once every pki_renew_before_days. Nodes and edges reject each other once their certificates expire.
pki_certificate_days: 90
pki_renew_before_days: 60
