recovery_to: newest
recovery_without: ""
recovery_activated: false
