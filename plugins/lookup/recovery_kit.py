"""Provides what is needed to recover from a total loss: the backup repository's credentials and an encrypted inventory
archive.
"""

DOCUMENTATION = """
name: recovery_kit
short_description: Provides the recovery kit and the inventory's backup
description:
  - Each term names a view, which is a public method of holdfast_ops.restore.kit.Deployment.
  - Uses the variables of the first operations host, whose credentials can read every host's repository.
author: Holdfast
"""

import runpy
from pathlib import Path
from typing import Any

from ansible.plugins.lookup import LookupBase

runpy.run_path(f"{Path(__file__).resolve().parents[2]}/lib/bootstrap.py")

from holdfast_ops.restore.kit import Deployment
from holdfast_ops.vault import keys


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **options: Any) -> list[Any]:
        deployment = Deployment(variables, keys.from_loader(self._loader))
        return [getattr(deployment, view)() for view in terms]
