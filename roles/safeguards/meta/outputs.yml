safeguards_checks:
  from: main
  description: "The checks that `passed` or are `failing`, the `edge`'s state, and whether the zone is `unverified`."
safeguards_is_deployed:
  from: preflight
  description: Whether Holdfast has been deployed on this host before.
safeguards_regressions:
  from: recheck
  description: The checks that passed before and now fail.
safeguards_unverified_steps:
  from: preflight
  description: The rollout steps that an earlier run began on this host, and did not see pass.
