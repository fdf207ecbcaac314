slow_out: "{{ out | default('') }}"
slow_back: "{{ back | default('') }}"
slow_client: {}
slow_wait_seconds: 60
slow_round_trip_ms: 0
