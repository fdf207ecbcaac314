"""The linear strategy over Mitogen. Importing this module patches Mitogen."""

from __future__ import annotations

import gc
import os
import shlex
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleParserError
from ansible.plugins.strategy.linear import StrategyModule as Linear
from ansible.utils.collection_loader import AnsibleCollectionConfig
from ansible_mitogen import affinity, planner, transport_config
from ansible_mitogen.strategy import StrategyMixin

from . import ROOT
from .task_threads import ThreadsMixin

split_at_spaces = transport_config.parse_python_path
original_propagate_deps = planner._propagate_deps


def parse_python_path(interpreter: str | None, **others: Any) -> Any:
    """Keep the interpreter's path whole.

    Mitogen would split it like a shell command, which breaks a path with spaces or quotes.
    """
    if interpreter and os.path.isfile(interpreter):
        return [interpreter]
    return split_at_spaces(interpreter, **others)


def find_collections(invocation: Any) -> None:
    """Find the collections' paths without loading the collections.

    Mitogen would load all of them in each task that uses one. That also prints a warning.
    """
    found: dict[tuple[str, ...], str] = {}
    for root in AnsibleCollectionConfig.collection_paths:
        for path in Path(root).glob("ansible_collections/*/*/"):
            found.setdefault(path.parts[-2:], str(path))  # the first one shadows the others
    invocation._extra_sys_paths.update(found.values())


def propagate_deps(invocation: Any, module_planner: Any, context: Any) -> None:
    """Mitogen finds the collections only for the first host, but in threads another host's task may get here sooner."""
    if "ansible_collections" in invocation.module_path:
        find_collections(invocation)
    original_propagate_deps(invocation, module_planner, context)


# Turn off Mitogen's CPU pinning. With two cores, it puts Ansible, its workers and SSH all on the second core.
affinity.policy = affinity.Policy()
transport_config.parse_python_path = parse_python_path
planner._load_collections = lambda invocation: None
planner._propagate_deps = propagate_deps


def with_file_name(error: AnsibleParserError) -> AnsibleParserError:
    """Add the unreadable variables file's name to the error, which lacks it.

    Never show the file's lines, which may hold secrets.
    """
    source, message = getattr(error.__context__, "obj", None), str(error)
    if source is None or str(source) in message:
        return error
    if isinstance(source, bytes):  # the vault's content, not its path
        program = shlex.quote(str(ROOT / "bin/vault-password"))
        fix = f'Set the password file in each new shell: export ANSIBLE_VAULT_PASSWORD_FILE="$({program})"'
        return AnsibleParserError(f"The vault cannot be opened: {message} {fix}")
    if "codec can't" in message:
        message = "It is not valid UTF-8. Save it as UTF-8, then run this again."
    return AnsibleParserError(f"{source} cannot be read: {message}")


class StrategyModule(ThreadsMixin, StrategyMixin, Linear):
    def run(self, *args: Any, **kwargs: Any) -> Any:
        # Freeze the existing objects, so that the garbage collector of each forked worker does not scan them.
        gc.collect()
        gc.freeze()
        gc.set_threshold(50_000)  # a single template allocates more than the default of 700 objects
        # Add worker slots up to `forks`. With Ansible's one slot per host, a task would wait for the previous task's
        # process to exit.
        self._workers.extend([None] * (self._tqm._forks - len(self._workers)))
        # Convert the base directory to a plain str. --playbook-dir gives a subclass, which Mitogen cannot send to a
        # local connection as its working directory.
        self._loader.set_basedir("".join(self._loader.get_basedir()))
        # cache these files, or vars_files would parse them again for each task and host
        for ours in ROOT.glob("playbooks/vars/*.yml"):
            self._loader.load_from_file(str(ours), unsafe=True, trusted_as_template=True)
        try:
            return super().run(*args, **kwargs)
        except AnsibleParserError as error:
            raise with_file_name(error) from None
