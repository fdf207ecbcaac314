# Certificate lifetime, and how long before expiry `holdfast-deploy site` renews a certificate, in days. Nothing renews them between runs, so deploy at least
# once every pki_renew_before_days. Nodes and edges reject each other once their certificates expire.
pki_certificate_days: 90
pki_renew_before_days: 60
