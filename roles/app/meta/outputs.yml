app_host_version:
  from: version
  type: holdfast_ops.rollout.app_version.HostVersions
  description: >-
    The version and settings that are deployed on this host (`given`) and that its variables define (`wanted`).
app_joined_nodes:
  from: join
  description: The nodes that were empty or recovering and have now joined.
app_layout:
  from: layout
  type: holdfast_ops.rollout.app_version.Layout
  description: The deployed values of the `variables` that belong to no version, and the `secrets_hash`.
