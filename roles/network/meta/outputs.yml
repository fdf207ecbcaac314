network_ssh_probe:
  from: ssh
  description: The hosts that accept SSH (`answering`).
