slow_plan: {from: plan, description: "The `host`, app instances (`replicas`) and `nodes` to stop or start."}
