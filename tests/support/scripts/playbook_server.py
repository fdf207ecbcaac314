"""The fork server of loaded_ansible.py: reads one JSON request per line, and prints each run's exit code.

Arguments: a directory with the warm-up playbook, which it removes, and the directory of the shared caches.
"""

import atexit
import gc
import hashlib
import json
import os
import shutil
import signal
import sys
import tempfile
import warnings

from ansible import constants
from ansible.cli.playbook import PlaybookCLI
from ansible.executor import module_common
from ansible.parsing.vault import VaultSecretsContext
from ansible.utils.context_objects import GlobalCLIArgs
from ansible.utils.path import cleanup_tmp_file
from ansible.utils.vars import load_options_vars


def cache_packed_modules(cache: str) -> None:
    """Cache by content. Ansible caches by module name, which two roles may share."""
    pack = module_common._find_module_utils

    def packed_once(**given):
        own = constants.DEFAULT_LOCAL_TMP
        constants.DEFAULT_LOCAL_TMP = f"{cache}/{hashlib.sha256(given['b_module_data']).hexdigest()}"
        try:
            return pack(**given)
        finally:
            constants.DEFAULT_LOCAL_TMP = own

    module_common._find_module_utils = packed_once


def warm_up(place: str) -> None:
    """Run a playbook to trigger the lazy imports, then reset the state that it leaves."""
    with open(os.devnull, "w") as sys.stdout:
        PlaybookCLI(["ansible-playbook", "-i", "localhost,", "-c", "local", f"{place}/first.yml"]).run()
    shutil.rmtree(place)
    sys.stdout = sys.__stdout__
    VaultSecretsContext._current = GlobalCLIArgs._Singleton__instance = load_options_vars.options_vars = None


def run_and_exit(run: dict) -> None:
    signal.alarm(run["seconds"])
    signal.signal(signal.SIGHUP, signal.SIG_DFL)  # the tests may run under nohup
    os.environ.clear()
    os.environ.update(run["env"])
    os.chdir(run["cwd"])
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    for number, name in enumerate(run["output"], 1):
        os.dup2(os.open(name, os.O_WRONLY | os.O_APPEND), number)
    constants.DEFAULT_VAULT_PASSWORD_FILE = constants.config.get_config_value("DEFAULT_VAULT_PASSWORD_FILE")
    constants.DEFAULT_LOCAL_TMP = tempfile.mkdtemp(prefix="ansible-local-")
    if rpc := sys.modules.get("ansible._internal._rpc_host"):  # its thread does not survive the fork
        rpc.LocalManager._shared_instance = None
        rpc._server_ready.clear()
    atexit.unregister(cleanup_tmp_file)
    atexit.register(cleanup_tmp_file, constants.DEFAULT_LOCAL_TMP)
    sys.argv, sys.executable = run["command"], run["env"]["ANSIBLE_PYTHON_INTERPRETER"]
    try:
        PlaybookCLI.cli_executor(run["command"])
    except SystemExit as ended:
        atexit._run_exitfuncs()
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(ended.code or 0)  # skip the slow interpreter shutdown


def serve(place: str, cache: str) -> None:
    warnings.filterwarnings("ignore", "AnsibleCollectionFinder has already been configured")
    cache_packed_modules(cache)
    warm_up(place)
    from ansible_patches import prepared_workers

    prepared_workers.compute_in_place()
    prepared_workers.share_templates(cache)
    gc.freeze()
    for line in sys.stdin:
        if not (child := os.fork()):
            run_and_exit(json.loads(line))
        print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), flush=True)


if __name__ == "__main__":
    serve(*sys.argv[1:])
