# The TCP ports that runbooks use from the control machine: the edges' and the name servers'.
__verify_client_ports: >-
  {{ verify_edge_ports + (verify_openings | selectattr('ports', 'contains', 53) | map(attribute='ports') | flatten
  | unique | select('eq', 53) | list) }}
__verify_client_item:
  section: High availability
  item: Runbooks reach the service from the control machine
  passed: "{{ __verify_client_silent | length == 0 }}"
  evidence: >-
    {{ 'ports ' ~ __verify_client_ports | join(', ') if not __verify_client_silent
       else 'cannot reach ' ~ verify_public_address ~ ', port '
       ~ __verify_client_silent | join(', ') ~ ': runbooks cannot test the service as a client. '
       ~ 'Allow the control machine through, or run them from a machine with access; a jump host only carries SSH' }}
__verify_client_silent: "{{ __verify_client.results | rejectattr('state', 'defined') | map(attribute='item') }}"
# Without monitors, fail the items that role monitoring would check.
__verify_unwatched: >-
  {{ __verify_watched | map('combine', {'passed': false, 'evidence': __verify_no_monitors}) | list }}
__verify_no_monitors: the inventory has no monitors, or monitoring_wanted is false
__verify_watched:
  - {section: Monitoring, item: Prometheus scrapes every instance}
  - {section: Monitoring, item: Alerts are judged}
  - {section: Monitoring, item: Alerts are defined and delivered}
  - {section: Monitoring, item: Logs are collected in one place}
  - {section: Monitoring, item: Clocks agree with the monitors'}
  - {section: Monitoring, item: Dashboards show the key metrics}
  - {section: High availability, item: The monitors see each other}
  - {section: High availability, item: Health is watched from outside}
