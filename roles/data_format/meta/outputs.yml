data_format_detected:
  from: main
  description: The deployment's data format.
data_format_host_state:
  from: main
  description: This host's data format (`format`).
