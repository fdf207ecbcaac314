"""Ansible's linear strategy over Mitogen: the same task order, with one Python process per host instead of one per task.

If Mitogen is missing, or it or ansible-core is an untested release, this falls back to Ansible's own linear strategy, which is slower.
"""

DOCUMENTATION = """
name: mitogen_linear
short_description: Executes tasks in a linear fashion, over Mitogen where it is installed
description: Ansible's linear strategy, run over Mitogen's connections where Mitogen is installed.
author: Holdfast
"""

import runpy
from pathlib import Path

from ansible import constants
from ansible.plugins.strategy.linear import StrategyModule
from ansible.utils.display import Display

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

import ansible_patches

if ansible_patches.is_tested():
    from ansible_patches import prepared_workers

    prepared_workers.load_plugins()
    prepared_workers.share_templates(constants.DEFAULT_LOCAL_TMP)  # removed when the run ends
    prepared_workers.compute_in_place()
    if ansible_patches.is_tested("mitogen"):
        from ansible_patches.mitogen_strategy import StrategyModule  # noqa: F401
else:
    Display().warning("Holdfast is not tested with this ansible-core: playbooks run without Mitogen, and runbooks refuse to start.")
