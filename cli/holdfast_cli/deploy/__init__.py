"""`holdfast-deploy`: init, site, playbooks and runbooks on real hosts. Never imports `lab` or `dev`."""
