argument_specs:
  main: &main
    short_description: Keys and certificates of a host's services, signed by the private CA on the control machine
    options:
      pki_ca_file:
        type: path
        required: true
        description: The CA's certificate on the control machine (PEM).
      pki_ca_key_file:
        type: path
        required: true
        description: The CA's encrypted key on the control machine; it never leaves it.
      pki_ca_passphrase:
        type: str
        required: true
        description: Passphrase of the CA's key.
      pki_ca_days:
        type: int
        default: 1825
        description: Lifetime of a new CA, in days.
      pki_subject_alternative_names:
        type: list
        elements: str
        required: true
        description: Names and addresses in the host's certificates, such as DNS:host or IP:192.0.2.1.
      pki_certificates:
        type: list
        elements: dict
        default: []
        description: >-
          One entry for each service of the host that has a key and a certificate, in /etc/holdfast/tls/<name>.
        options:
          name:
            type: str
            required: true
            description: The service.
          owner:
            type: int
            required: true
            description: UID of the only user that may read the key.
      pki_certificate_days:
        type: float
        default: 90
        description: Lifetime of a certificate, in days.
      pki_renew_before_days:
        type: float
        default: "{{ [60, pki_certificate_days | float * 2 / 3] | min }}"
        description: >-
          A certificate is renewed when it has fewer days left than this. 60 by default, but at most two thirds of its
          lifetime.
      pki_supply_days:
        type: int
        default: 730
        description: For how many days certificates are signed in advance.
      pki_distributors:
        type: list
        elements: dict
        default: []
        description: >-
          The hosts that store the other hosts' future certificates. Without any, only a run of this role renews
          certificates.
        options:
          name:
            type: str
            required: true
            description: Its inventory name.
          address:
            type: str
            required: true
            description: Its address as seen from this host.
      pki_hosts:
        type: list
        elements: str
        default: []
        description: All hosts of the inventory. A distributor deletes the future certificates of any other host.
      pki_port:
        type: int
        default: 8200
        description: TCP port of the distributors.
      pki_public_names:
        type: list
        elements: str
        default: []
        description: The names for which this host's edge fetches the certificate that role acme orders.
      pki_accepts_new_ca:
        type: bool
        default: false
        description: >-
          Allow a host that trusts a different CA to switch to this one. Set it for a single run on all hosts.
      pki_ca_stage:
        type: str
        default: "{{ stage | default('') }}"
        description: For ca_stage. The target stage of the CA rotation (accept, use or drop).
      pki_roles:
        type: list
        elements: dict
        default: []
        description: The host's roles whose services use certificates; reload runs them.
        options:
          role:
            type: str
            required: true
            description: The role.
          tasks_from:
            type: str
            description: Its entry point, if that is not main.
      pki_endpoints:
        type: list
        elements: dict
        default: []
        description: TLS endpoints of the host's services.
        options:
          name:
            type: str
            required: true
            description: The service, as in pki_certificates.
          address:
            type: str
            required: true
            description: Its address.
          port:
            type: int
            required: true
            description: Its port.
      pki_seen_from:
        type: str
        default: ""
        description: For served. The host that connects to the endpoints.
  preflight: *main
  ca_stage: *main
  ca_stage_preflight: *main
  ca_over: *main
  renew: *main
  supply: *main
  trust: *main
  reload: *main
  served: *main
  ca: *main
  compare:
    short_description: Internal. Find out whether the CA bundle or a certificate would change
    options: {}
  replace:
    short_description: Internal. Replace outdated certificates, and make the running services use them
    options: {}
