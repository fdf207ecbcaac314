argument_specs:
  main: &main
    short_description: One publicly trusted certificate for all edges, ordered through ACME with the DNS-01 challenge
    options:
      acme_directory_url:
        type: str
        default: ""
        description: The ACME server's directory. Empty turns ACME off.
      acme_accepts_terms:
        type: bool
        default: false
        description: Whether you agree to the CA's terms of service.
      acme_contact_email:
        type: str
        default: ""
        description: Contact address of the ACME account.
      acme_names:
        type: list
        elements: str
        required: true
        description: The DNS names in the certificate.
      acme_key_file:
        type: path
        required: true
        description: The edges' encrypted key on the control machine. The certificate request is stored next to it.
      acme_key_passphrase:
        type: str
        required: true
        description: Passphrase of that key.
      acme_orders_here:
        type: bool
        default: false
        description: Whether this name server orders the certificate. Exactly one does.
  preflight: *main
  key: *main
  edge: *main
  verify:
    short_description: Fail unless the host's edge has a publicly trusted certificate
    options: {}
  restore:
    short_description: Offer the edges a certificate from a backup until the first order succeeds
    options:
      acme_restored_chain:
        type: str
        required: true
        description: The certificate and its intermediates, in PEM format.
