"""Starts another Ansible process with this run's inventory, variables, connection options and passwords.

Nobody is there to answer a second prompt, and a pipe can be read only once. So the child gets what this process has
already read, through pipes: a secret is never added to a command line, the environment or a file.
"""

import dataclasses
import os
import subprocess
import sys
from pathlib import Path
from typing import IO, Any

from ansible import constants, context
from ansible_patches import ROOT, play_settings

OPTIONS = {
    "remote_user": "--user",
    "private_key_file": "--private-key",
    "connection": "--connection",
    "timeout": "--timeout",
    "forks": "--forks",
    "ssh_common_args": "--ssh-common-args",
    "ssh_extra_args": "--ssh-extra-args",
    "sftp_extra_args": "--sftp-extra-args",
    "scp_extra_args": "--scp-extra-args",
    "become_method": "--become-method",
    "become_user": "--become-user",
}
#: The options that prompt for passwords, in the order in which Ansible prompts.
PROMPTS = {"conn_pass": "--ask-pass", "become_pass": "--ask-become-pass"}
ENVIRONMENT = {
    "ANSIBLE_ASK_PASS": "false",
    "ANSIBLE_BECOME_ASK_PASS": "false",
    "ANSIBLE_ASK_VAULT_PASS": "false",
    # Force plain output. ansible-runner's callback rewrites the output whenever it is on the search path, so override
    # that path too.
    "ANSIBLE_CALLBACK_PLUGINS": f"{ROOT}/plugins/callback",
    "ANSIBLE_CALLBACKS_ENABLED": "holdfast_evidence",
    "ANSIBLE_STDOUT_CALLBACK": "default",
    "ANSIBLE_LOAD_CALLBACK_PLUGINS": "false",
    "ANSIBLE_NOCOLOR": "true",
    "ANSIBLE_FORCE_COLOR": "false",
    # Pass the settings that the callback holdfast_config would apply, because ad hoc commands do not run it.
    "ANSIBLE_PRECEDENCE": ",".join(play_settings.precedence()),
    "ANSIBLE_LOOKUP_PLUGINS": ":".join([f"{ROOT}/plugins/lookup", *constants.DEFAULT_LOOKUP_PLUGIN_PATH]),
    "ANSIBLE_VARS_PLUGINS": ":".join([f"{ROOT}/plugins/vars", *constants.DEFAULT_VARS_PLUGIN_PATH]),
}


@dataclasses.dataclass(repr=False)
class Launcher:
    """Starts Ansible child processes. `loader` holds the vault passwords; `passwords` are those for SSH and become."""

    loader: Any
    passwords: dict[str, str | None]

    def start(
        self, program: str, arguments: list[str], output: IO[str] | int, *, detached: bool = False, **environment: str
    ) -> subprocess.Popen[bytes]:
        """A `detached` process has no terminal, so neither Ctrl-C nor a hangup reaches it."""
        pipes: list[int] = []

        def piped(content: bytes) -> int:
            reader, writer = os.pipe()
            with open(writer, "wb") as pipe:  # does not block: a password fits in the pipe's buffer
                pipe.write(content)
            pipes.append(reader)
            return reader

        prompted = {option: self.passwords[name] for name, option in PROMPTS.items() if self.passwords.get(name)}
        stdin = piped("".join(f"{password}\n" for password in prompted.values()).encode(errors="surrogateescape"))
        # Ansible would strip the whitespace around a piped password. Such a password can only come from a script, so
        # pass the script.
        vault_ids = [
            f"{label}@/dev/fd/{piped(secret.bytes)}"
            if secret.bytes == secret.bytes.strip()
            else f"{label}@{secret.filename}"
            for label, secret in self.loader._vault.secrets or ()
        ]
        if vault_ids:
            environment["ANSIBLE_VAULT_IDENTITY_LIST"] = ",".join(vault_ids)
        command = [str(Path(sys.argv[0]).with_name(program)), *arguments, *prompted]
        if not os.access(command[0], os.X_OK):  # Ansible was started as `python -m ansible playbook`
            command[:1] = [sys.executable, "-m", "ansible", program.partition("-")[2] or "adhoc"]
        command += [f"--inventory={source}" for source in context.CLIARGS["inventory"]]
        command += [f"--extra-vars={value}" for value in context.CLIARGS["extra_vars"]]
        command += [
            f"{option}={context.CLIARGS[name]}" for name, option in OPTIONS.items() if context.CLIARGS.get(name)
        ]
        try:
            return subprocess.Popen(
                command,
                env=os.environ | ENVIRONMENT | environment,
                stdin=stdin,
                stdout=output,
                stderr=subprocess.STDOUT,
                pass_fds=pipes,
                start_new_session=detached or bool(prompted),  # without a terminal, prompts read standard input
            )
        finally:
            for reader in pipes:
                os.close(reader)


def wait(process: subprocess.Popen[bytes], seconds: float) -> tuple[int | None, str]:
    """Wait for the process, and return the exit code (None after a timeout) and any piped output.

    After a timeout or Ctrl-C, SIGTERM makes Ansible stop its workers too.
    """
    try:
        output = process.communicate(timeout=seconds)[0]
    except subprocess.TimeoutExpired as late:
        output = late.output
    finally:
        code = process.poll()
        process.terminate()
    return code, (output or b"").decode(errors="replace")
