# Certificate lifetime, and how long before expiry a host renews its certificates, in days. See docs/certificates.md,
# also for ACME.
pki_certificate_days: 90
pki_renew_before_days: 60
