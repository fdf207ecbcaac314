safeguards_checks:
  from: main
  description: "The checks that `passed`, and whether the zone is `broken` or `unverified`."
safeguards_is_deployed:
  from: preflight
  description: Whether Holdfast has been deployed on this host before.
safeguards_regressions:
  from: recheck
  description: The checks that passed before and now fail.
