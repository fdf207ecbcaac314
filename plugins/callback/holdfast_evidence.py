"""Connects Ansible to the runbook engine. See docs/runbook-engine.md."""

DOCUMENTATION = """
name: holdfast_evidence
type: notification
short_description: Records the phases, durations and verdict of a runbook
description: >-
  Times phases and tasks of playbooks in a directory named C(runbooks), and writes C(record.json).
  After a failed phase it stops the
  run, rolls back its changes and releases the lock.
requirements: [enable it in ansible.cfg]
author: Holdfast
"""

import runpy
from pathlib import Path

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from holdfast_ops.runbook.supervisor import Supervisor


class CallbackModule(Supervisor):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "holdfast_evidence"
    CALLBACK_NEEDS_ENABLED = True
