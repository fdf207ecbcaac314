slow_plan:
  from: plan
  type: holdfast.slow.plan.Plan
  description: "The `host`, app instances (`replicas`) and `nodes` to stop or start."
