"""The runbook engine. docs/runbook-engine.md has a map."""
