docker_engine_outdated:
  from: compare
  description: Whether the daemon's configuration differs from the inventory's, so that Docker must restart.
