safeguards_zone: {}
safeguards_wait_seconds: 60
