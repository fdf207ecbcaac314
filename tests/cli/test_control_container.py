"""Which commands run in the control container, and with which arguments, variables and mounts.

A stub stands in for Docker.
"""

import json
import os
import shutil
import subprocess
import sys

import control_container
import pytest
import supported_python
from holdfast_cli.dev import programs
from holdfast_cli.lab import delay, hosts

from tests.support import ROOT
from tests.support.stubs import Reply, Stub

DEBIAN, UBUNTU = 'ID=debian\nVERSION_ID="12"', 'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"'
DOCKER = {
    "*": lambda call: Reply(stderr="broken", code=1) if call.args[0] == call.env.get("FAILING") else None,
    "context inspect *": "unix:///engine.sock",
    "version": "",
    "info *": lambda call: json.dumps({"SecurityOptions": [call.env.get("SECURITY", "")]}),
    "images --quiet *": "",
    "build *": "",
    "run *": lambda call: Reply("\n".join(call.args), code=7),
}


@pytest.fixture
def checkout(tmp_path, monkeypatch):
    """A minimal checkout without holdfast_cli: the launchers must not need that package before the container starts."""
    root = tmp_path / "checkout"
    for name in ("bin", "cli/control_container", "lib"):
        shutil.copytree(ROOT / name, root / name)
    (root / "pyproject.toml").touch()
    (root / ".lab/deployment").mkdir(parents=True)
    Stub(tmp_path / "docker", DOCKER)
    monkeypatch.setattr(control_container, "ROOT", root)
    monkeypatch.setattr(control_container, "OS_RELEASE", tmp_path / "os-release")
    monkeypatch.setattr(os, "environ", {"PATH": str(tmp_path)})
    monkeypatch.chdir(root)
    return root


def launch(*command, **variables):
    env = os.environ | {"HOLDFAST_CONTROL": "container"} | variables
    return subprocess.run([sys.executable, *command], env=env, input="", capture_output=True, text=True)


@pytest.mark.parametrize(
    ("system", "choice", "command", "expected"),
    [
        (DEBIAN, "", "lab", False),
        (DEBIAN, "container", "lab", True),
        (DEBIAN.replace("12", "11"), "", "lab", True),
        (UBUNTU, "", "test", True),
        (UBUNTU, "native", "test", False),
        (UBUNTU, "", "test --no-install", False),
        (UBUNTU, "", "test proofs --list", False),
        (UBUNTU, "", "lab ssh lab-a1 df -h", True),
        (UBUNTU, "", "holdfast-deploy zones --limit lab-a1 --diff", True),
        (UBUNTU, "", "holdfast-deploy run dr_follow -i inventories/lab/hosts.yml", True),
        (UBUNTU, "", "holdfast-deploy site --inventory=.lab/deployment", True),
        (UBUNTU, "", "holdfast-deploy init prod", False),
        (UBUNTU, "", "holdfast-deploy site -i prod", False),
        (UBUNTU, "container", "holdfast-deploy site -i inventories/lab -viprod", False),
    ],
)
def test_whether_a_container_is_needed_depends_on_the_os_the_override_and_the_command(
    checkout, system, choice, command, expected
):
    control_container.OS_RELEASE.write_text(system)
    os.environ["HOLDFAST_CONTROL"] = choice
    program, *arguments = command.split()
    assert control_container.needed(program, arguments) is expected


def test_debian_without_a_supported_python_uses_the_container(checkout, monkeypatch):
    control_container.OS_RELEASE.write_text(DEBIAN)
    monkeypatch.setattr(supported_python, "find", str)
    assert control_container.needed("lab", [])
    assert not control_container.needed("holdfast-deploy", ["site", "-i", "prod"])


@pytest.mark.parametrize("program", ["control", "drills", "holdfast-deploy", "lab", "test"])
def test_arguments_settings_and_the_exit_code_pass_through(checkout, program):
    done = launch(
        f"bin/{program}",
        "run",
        "a $b",
        HOLDFAST_LAB_PREFIX="10.0.0",
        https_proxy="me:hunter2@proxy",
        PIP_CERT="/own.pem",
    )
    words = done.stdout.splitlines()
    assert done.returncode == 7 and words[-2:] == ["run", "a $b"], done
    assert {"--env=HOLDFAST_LAB_PREFIX", "--env=https_proxy", f"--volume={checkout}:{checkout}"} < set(words)
    assert not {"--tty", "--env=HOLDFAST_CONTROL", "--env=PIP_CERT"} & set(words) and "hunter2" not in done.stdout


def test_a_worktree_mounts_the_main_git_directory_but_not_the_main_virtualenv(checkout, tmp_path):
    main = tmp_path / "main"
    (main / ".git/worktrees/one").mkdir(parents=True)
    (main / ".git/worktrees/one/commondir").write_text("../..\n")
    (checkout / ".git").write_text("gitdir: ../main/.git/worktrees/one\n")
    (checkout / ".venv").symlink_to(main / ".venv")
    environment, history = (word for word in launch("bin/test").stdout.splitlines() if str(main) in word)
    assert (
        environment.startswith("--volume=holdfast-control-venv-") and history == f"--volume={main}/.git:{main}/.git:ro"
    )


@pytest.mark.parametrize(
    "setting",
    [
        "HOLDFAST_CONTROL=yes",
        "PATH=/none",
        "DOCKER_HOST=ssh://far",
        "SECURITY=rootless",
        "FAILING=version",
        "FAILING=build",
    ],
)
def test_an_unusable_setup_is_refused_with_a_fix(checkout, setting):
    done = launch("bin/lab", **dict([setting.split("=")]))
    assert done.returncode == 1 and "\nFix: " in done.stderr and not done.stdout, done


def test_the_image_has_the_packages_that_every_run_would_otherwise_install():
    packages = {*programs.LIBRARIES.values(), *programs.PROGRAMS.values(), *delay.PACKAGES.values()}
    assert packages <= set(control_container.DOCKERFILE.read_text().split())


def test_lab_hosts_get_a_private_cgroup_namespace_on_cgroup_v2(monkeypatch, tmp_path):
    monkeypatch.setattr(hosts, "CGROUP_V2", tmp_path)
    options = " ".join(hosts.systemd_options())
    assert "--cgroupns private" in options and "/sys/fs/cgroup" not in options


def test_a_lab_is_not_abandoned_just_because_the_container_cannot_see_its_checkout(monkeypatch):
    monkeypatch.setenv(control_container.IMAGE_VARIABLE, "image")
    monkeypatch.setattr(hosts, "owner", lambda: "/not/mounted")
    monkeypatch.setattr(hosts, "remove", lambda *_, **__: pytest.fail("removed another checkout's lab"))
    with pytest.raises(hosts.Problem):
        hosts.make(None, None, "image")
