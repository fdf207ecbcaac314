# Checks of playbooks/verify.yml that this inventory waives, each with a reason. They still run and are reported.
verify_accepted:
  LOG_LEVEL is WARNING or ERROR: people look at the lab to see what happens
  The kernel records changes of rights and settings: the lab's hosts are containers on one kernel, which takes audit rules from none of them
  Backups are made and recent: off for speed (backup_wanted)
  A restore was proven within a week: off for speed (backup_wanted)
  Alerts are defined and delivered: nobody is on call for a lab
  Health is watched from outside: the lab is one machine
  A failover was proven within 90 days: a new lab has seen none
