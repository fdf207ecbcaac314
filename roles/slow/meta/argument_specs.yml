argument_specs:
  main: &main
    short_description: Find the slow part of the service, and check whether it can be taken out
    options:
      slow_out:
        type: str
        default: "{{ out | default('') }}"
        description: The part to take out of service (-e out=), as host, host/instance or host/node; empty for none.
      slow_back:
        type: str
        default: "{{ back | default('') }}"
        description: The part to bring back (-e back=), in the same form; empty for none.
      slow_client:
        type: dict
        default: {}
        description: >-
          Output of `holdfast probe report FILE --json` for a probe that ran at the same time; empty for none.
      slow_wait_seconds:
        type: int
        default: 60
        description: How long a started part may take to become ready and its node to vote.
      slow_round_trip_ms:
        type: int
        default: 0
        description: The normal round trip between zones. Latency that it explains is not reported as slow.
  preflight: *main
  look: *main
  tell: *main
  plan: *main
  verify: *main
