firewall_isolated_at:
  from: isolate
  description: "When the isolation began, in UTC."
firewall_outdated:
  from: prepare
  description: Whether the prepared rules differ from the loaded ones.
