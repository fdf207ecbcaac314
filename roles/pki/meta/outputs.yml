pki_outdated:
  from: compare
  description: Whether the CA bundle or a certificate is missing, outdated or due.
