versions_source:
  from: choose
  type: holdfast_ops.rollout.versions.Version
  description: The current version.
versions_requested:
  from: choose
  type: holdfast_ops.rollout.versions.Version
  description: The recorded version that versions_to names; empty if it names none.
versions_target:
  from: plan
  type: holdfast_ops.rollout.versions.Version
  description: "The requested version, else the one that the inventory defines."
versions_outdated_images:
  from: plan
  description: Which of `app` and `edge` this host has to update.
versions_rollout_needed:
  from: plan
  description: Whether any host has to update.
versions_canary_host:
  from: plan
  description: The first host to update in the active region; empty if there is none.
