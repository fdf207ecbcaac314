rotation_selected_kinds:
  from: preflight
  description: The kinds of secret to rotate.
rotation_planned_steps:
  from: preflight
  description: The steps of this rotation.
rotation_steps_to_run:
  from: preflight
  description: "The same steps, or none in check mode."
rotation_store_result:
  from: store
  type: holdfast_ops.vault.rotation.StoreResult
  description: The variables to deploy in this step (`given`). Contains secrets.
