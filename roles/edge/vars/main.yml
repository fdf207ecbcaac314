# Add RSA ciphers only for a custom certificate, which may have an RSA key. The private CA's keys are ECDSA.
__edge_ciphers: "{{ __edge_ecdsa_ciphers + (__edge_rsa_ciphers if edge_certificate_file else []) }}"
__edge_ecdsa_ciphers: [ECDHE-ECDSA-AES128-GCM-SHA256, ECDHE-ECDSA-AES256-GCM-SHA384, ECDHE-ECDSA-CHACHA20-POLY1305]
__edge_rsa_ciphers: [ECDHE-RSA-AES128-GCM-SHA256, ECDHE-RSA-AES256-GCM-SHA384, ECDHE-RSA-CHACHA20-POLY1305]
# The chain presented to clients: the custom certificate, followed by its issuers.
__edge_given_certificates: "{{ lookup('given_pem', edge_certificate_file, want='chain', beside=edge_key_file) }}"
__edge_given_checksum: "{{ __edge_given_certificates | trim | hash('sha256') }}"
# A custom certificate must be valid for at least this many more days.
__edge_least_days: 7
# Where the ports are published. Docker cannot bind an address twice, or in addition to the wildcard.
__edge_addresses: >-
  {{ ([edge_bind_address] + ([] if edge_bind_address == '0.0.0.0' else edge_extra_addresses)) | unique }}
