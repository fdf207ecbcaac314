firewall_isolated_at: {from: isolate, description: "When the isolation began, in UTC."}
