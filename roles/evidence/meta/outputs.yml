evidence_current_run: {from: arguments, description: "The run's name, runbook and operator, and the names of its -e variables (`given`)."}
