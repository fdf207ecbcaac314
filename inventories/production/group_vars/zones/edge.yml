# Maximum concurrent connections per edge; further ones wait. Allow for clients x connections per client, plus the
# clients of a lost zone. A TLS connection takes about 35 KB, so raise edge_memory_limit (K, M, G) with it, or the edge
# is OOM-killed under load.
edge_maxconn: 4000
edge_memory_limit: 512M
edge_cpus: "2.0"

# How long the edge waits for a response from the app, in seconds. Use several times app_network_timeout_seconds. Too
# short: clients get outcome_unknown for writes that would have completed.
edge_server_timeout_seconds: 15

# Your own certificate for clients, instead of one from the private CA, which the edges still use among themselves.
# Paths are on the control machine.
#   edge_certificate_file   the certificate and its intermediates
#   edge_key_file           its key; may be the same file, and encrypted with ansible-vault but not with a passphrase
#   edge_trust_file         the root certificates that clients trust
#   edge_server_names       the names that clients use; the certificate must cover all of them
# Holdfast does not renew it: replace the file and run `holdfast-deploy zones -i INVENTORY --tags edge`. Deployments are
# refused if it expires within 7 days.
edge_certificate_file: ""
edge_key_file: ""
edge_trust_file: ""  # /etc/ssl/certs/ca-certificates.crt for a public CA
edge_server_names: []  # [kv.example.net]
