"""Runs ansible-playbook through a fork server that has already imported Ansible, to save startup time.

Each run has its own arguments, directory and environment. Ansible reads ansible.cfg and ANSIBLE_* at import, so there is a separate server
process for each combination. All of them share the caches of packed modules and compiled templates. Tests that need signals or a terminal
must start the real program.
"""

import atexit
import json
import os
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

from tests.support import ROOT
from tests.support.loaded_python import python

#: The fork server: reads one JSON request per line, and prints each run's exit code.
SERVER = """
import atexit, gc, hashlib, json, os, shutil, signal, sys, tempfile, warnings
from ansible import constants
from ansible.cli.playbook import PlaybookCLI
from ansible.executor import module_common
from ansible.parsing.vault import VaultSecretsContext
from ansible.utils.context_objects import GlobalCLIArgs
from ansible.utils.path import cleanup_tmp_file
from ansible.utils.vars import load_options_vars
warnings.filterwarnings("ignore", "AnsibleCollectionFinder has already been configured")
first, plugins, kept = sys.argv[1:]
def packed_once(pack=module_common._find_module_utils, **given):
    "Cache by content. Ansible caches by module name, which two roles may share."
    own, constants.DEFAULT_LOCAL_TMP = constants.DEFAULT_LOCAL_TMP, f"{kept}/{hashlib.sha256(given['b_module_data']).hexdigest()}"
    try:
        return pack(**given)
    finally:
        constants.DEFAULT_LOCAL_TMP = own
module_common._find_module_utils = packed_once
with open(os.devnull, "w") as sys.stdout:  # a warm-up run triggers the lazy imports
    PlaybookCLI(["ansible-playbook", "-i", "localhost,", "-c", "local", first + "/first.yml"]).run()
shutil.rmtree(first)
sys.stdout = sys.__stdout__
VaultSecretsContext._current = GlobalCLIArgs._Singleton__instance = load_options_vars.options_vars = None
sys.path.append(plugins)
from ansible_patches import prepared_workers
prepared_workers.compute_in_place()
prepared_workers.share_templates(kept)
gc.freeze()
for line in sys.stdin:
    run = json.loads(line)
    child = os.fork()
    if not child:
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
        if rpc := sys.modules.get("ansible._internal._rpc_host"):  # since 2.21; its thread does not survive the fork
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
    print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), flush=True)
"""
WARM_UP_PLAY = """
- hosts: all
  gather_facts: false
  strategy: linear  # Mitogen's would leave processes that later runs share
  tasks:
    - ansible.builtin.set_fact: {a: 1}
    - ansible.builtin.assert: {that: a == 1}
    - ansible.builtin.command: {cmd: "true"}
    - ansible.builtin.stat: {path: /}
    - ansible.builtin.copy: {content: "", dest: "{{ playbook_dir }}/file"}
    - ansible.builtin.debug: {msg: "{{ [a] | map('string') | join }}"}
"""
#: Environment variables that must not leak from the developer's shell into the programs under test.
FILTERED_PREFIXES = ("ANSIBLE_", "AWS_", "RESTIC_")
CACHE = tempfile.TemporaryDirectory(prefix="ansible-kept-")
#: Idle fork servers, keyed by their Ansible settings.
idle_servers: defaultdict[str, list["subprocess.Popen[str]"]] = defaultdict(list)


def playbook(
    *arguments: str | Path, program: Path = ROOT / ".venv/bin/ansible-playbook", cwd: Path = ROOT, seconds: int = 300, **more: str
) -> "subprocess.CompletedProcess[str]":
    """Run ansible-playbook, like `subprocess.run`. `more` adds environment variables; `program` becomes argv[0]."""
    env = {name: value for name, value in os.environ.items() if not name.startswith(FILTERED_PREFIXES)}
    env |= {"ANSIBLE_NOCOLOR": "1", "ANSIBLE_PIPELINING": "1", "ANSIBLE_PYTHON_INTERPRETER": python(), "ANSIBLE_STRATEGY": "linear"} | more
    command = [str(program), *map(str, arguments)]
    settings = {name: value for name, value in env.items() if name.startswith("ANSIBLE_") and name != "ANSIBLE_VAULT_PASSWORD_FILE"}
    # If `cwd` has no ansible.cfg, use a fork server started in tests/, which has none either. All such runs can then share servers.
    config_directory = cwd if (cwd / "ansible.cfg").exists() else ROOT / "tests"
    free = idle_servers[json.dumps([str(config_directory), settings], sort_keys=True)]
    server = (
        free.pop()
        if free
        else _load(config_directory, {name: value for name, value in env.items() if not name.startswith("ANSIBLE_")} | settings)
    )
    with tempfile.TemporaryDirectory() as place:
        output = [Path(place, name) for name in ("stdout", "stderr")]
        for each in output:
            each.touch()
        run = {"command": command, "cwd": str(cwd), "env": env, "output": [str(each) for each in output], "seconds": seconds}
        assert server.stdin and server.stdout
        server.stdin.write(json.dumps(run) + "\n")
        server.stdin.flush()
        code = int(server.stdout.readline())
        free.append(server)
        return subprocess.CompletedProcess(command, code, *(each.read_text() for each in output))


def _load(cwd: Path, env: dict[str, str]) -> "subprocess.Popen[str]":
    place = tempfile.mkdtemp(prefix="ansible-")
    Path(place, "first.yml").write_text(WARM_UP_PLAY)
    command = [sys.executable, "-c", SERVER, place, str(ROOT / "plugins"), CACHE.name]
    return subprocess.Popen(command, cwd=cwd, env=env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


@atexit.register
def stop_servers() -> None:
    for server in [each for free in idle_servers.values() for each in free]:
        server.communicate()
