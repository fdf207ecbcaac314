# PEM file on the control machine with this network's private CAs, for hosts and image builds; "" for none. You need it
# if package mirrors are behind a TLS-intercepting proxy: without it, image builds fail with CERTIFICATE_VERIFY_FAILED.
extra_ca_certificates: ""

# NTP servers, the same for all hosts; [] for Debian's pool. AP writes are ordered by the hosts' clocks, so an hour of
# clock skew holds back an hour of replicated writes.
baseline_ntp_servers: []

# Whether the host sets its own clock. Set to false only where it shares the clock of another system, as a container
# does.
baseline_keeps_time: true

# Maximum size of the systemd journal, in bytes. If it is too small, last night's sshd and firewall logs are already
# gone.
baseline_journal_max_bytes: 1073741824
