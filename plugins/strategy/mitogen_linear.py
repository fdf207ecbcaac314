"""Ansible's linear strategy over mitogen: the same order of tasks, one Python process per host instead of one per task.

Where mitogen is not installed this is Ansible's own linear strategy, slower and otherwise alike.
"""

DOCUMENTATION = """
name: mitogen_linear
short_description: Executes tasks in a linear fashion, over mitogen where it is installed
description: Ansible's linear strategy, run over mitogen's connections where mitogen is installed.
author: Holdfast
"""

import contextlib
import gc
import json
import os
import shlex
import sys
from pathlib import Path

from ansible import constants
from ansible.errors import AnsibleParserError
from ansible.plugins.strategy.linear import StrategyModule as Linear

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "plugins"))

with contextlib.suppress(ImportError):  # another ansible-core than ours, which does without
    from ansible_patches import prepared_workers

    prepared_workers.load_plugins()
    prepared_workers.share_templates(constants.DEFAULT_LOCAL_TMP)  # which goes with the run
    prepared_workers.compute_in_place()


def with_its_file(error: AnsibleParserError) -> AnsibleParserError:
    """Ansible does not say which file of variables it cannot read. Its lines are not shown, as there may be secrets in them."""
    place, said = getattr(error.__context__, "obj", None), str(error)
    if place is None or str(place) in said:
        return error
    if isinstance(place, bytes):  # what a vault holds, and not where
        program = shlex.quote(str(ROOT / "bin/vault-password"))
        cure = f'In each new shell, say where its password is: export ANSIBLE_VAULT_PASSWORD_FILE="$({program})"'
        return AnsibleParserError(f"The vault cannot be opened: {said} {cure}")
    if "codec can't" in said:
        said = "It is not saved as UTF-8. Save it so, then run this again."
    return AnsibleParserError(f"{place} cannot be read: {said}")


try:
    from ansible_mitogen import affinity, planner, transport_config
    from ansible_mitogen.strategy import StrategyMixin
except ImportError:
    StrategyModule = Linear
else:
    # Mitogen pins its processes to cores; with two cores that puts Ansible, its workers and SSH all on the second.
    affinity.policy = affinity.Policy()
    split_at_spaces = transport_config.parse_python_path

    def parse_python_path(interpreter, **others):
        """Mitogen takes an interpreter for a shell's words; this checkout's own lies in a folder whose name may have spaces or quotes."""
        if interpreter and os.path.isfile(interpreter):
            return [interpreter]
        return split_at_spaces(interpreter, **others)

    transport_config.parse_python_path = parse_python_path
    search_collections = planner._load_collections

    def find_collections_once(invocation):
        """Mitogen loads every collection that there is to learn where it lies, in each task that uses one of them."""
        found = Path(constants.DEFAULT_LOCAL_TMP) / "collections.json"
        if found.exists():
            invocation._extra_sys_paths.update(json.loads(found.read_text()))
            return
        search_collections(invocation)
        draft = found.with_suffix(f".{os.getpid()}")
        with contextlib.suppress(OSError):  # a full disk
            draft.write_text(json.dumps(sorted(invocation._extra_sys_paths)))
            draft.replace(found)

    planner._load_collections = find_collections_once

    class StrategyModule(StrategyMixin, Linear):
        """Linear order, mitogen's transport."""

        def run(self, *args, **kwargs):
            """Runs a play. Every task forks: what is in memory by now is kept out of the children's garbage collection."""
            gc.collect()
            gc.freeze()
            # Ansible has one place for each host, so a task would wait until the process of the one before is cleared away.
            self._workers.extend([None] * (self._tqm._forks - len(self._workers)))
            for ours in ROOT.glob("playbooks/vars/*.yml"):  # as vars_files they would be read anew for each task and host
                self._loader.load_from_file(str(ours), unsafe=True, trusted_as_template=True)
            try:
                return super().run(*args, **kwargs)
            except AnsibleParserError as error:
                raise with_its_file(error) from None
