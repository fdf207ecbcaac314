monitoring_checklist:
  from: verify
  description: This monitor's checklist `items`.
