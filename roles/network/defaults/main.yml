network_checks_connections: true
network_round_trip_ms: "0"
