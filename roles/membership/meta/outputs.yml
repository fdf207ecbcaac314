membership_change:
  from: main
  type: holdfast_ops.region.membership.MembershipPlan
  description: "The plan for adding or removing zones, with the regions `during` and `after` the change."
