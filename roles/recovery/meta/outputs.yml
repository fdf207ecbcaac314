recovery_host_state: {from: main, description: This host's entry for recovery_hosts.}
recovery_planned: {from: plan, description: The value for recovery_plan. Set on the operations host.}
