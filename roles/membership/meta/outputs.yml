membership_change: {from: main, description: "The plan for adding or removing zones, with the regions `during` and `after` the change."}
