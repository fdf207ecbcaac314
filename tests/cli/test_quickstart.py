"""The files that bin/quickstart writes. The Molecule scenario quick_try runs it with the real Compose."""

import os
import shutil
import subprocess

import pytest
from loaded_ansible import ROOT
from programs import succeeded, write_program


@pytest.fixture
def app(tmp_path):
    root = tmp_path / "My Projects"
    for name in ("bin", "app/compose"):
        shutil.copytree(ROOT / name, root / name)
    for name in (".env.example", "compose.yaml"):
        shutil.copy(ROOT / "app" / name, root / "app")
    write_program(root / "app/docker", '#!/bin/sh\ncase " $* " in *" $FAILING "*) exit 1 ;; esac\n')
    return root / "app"


def quickstart(app, failing=""):
    env = {"PATH": f"{app}:{os.environ['PATH']}", "FAILING": failing}
    return subprocess.run([app.parent / "bin/quickstart"], env=env, capture_output=True, text=True)


def test_secrets_are_distinct_private_and_generated_once(app):
    def secrets():
        succeeded(quickstart(app))
        return {path.read_text() for path in (app / ".secrets").iterdir()}

    first = secrets()
    assert len(first) == 6 and secrets() == first and (app / ".env").stat().st_mode & 0o077 == 0


def test_placeholders_in_the_users_own_file_are_refused(app):
    shutil.copy(app / ".env.example", app / ".env")
    done = quickstart(app)
    assert done.returncode == 2 and "SECRET_KEY" in done.stderr


@pytest.mark.parametrize("step", ["version", "ps", "build", "up"])
def test_a_failed_step_prints_a_suggested_fix(app, step):
    done = quickstart(app, step)
    assert done.returncode == 1 and "\nFix: " in done.stderr and not done.stdout


def test_a_setting_is_passed_on_or_named(app):
    assert succeeded(quickstart(app)).stderr == ""
    with (app / ".env").open("a") as file:
        file.write("TFSTATE=on\r\nMAX_VALUE_BYTES=2097152\nexport TF_STATE = on\nREGION=east\nLOG_LEVEL=DEBUG\n")
    named = {word for word in succeeded(quickstart(app)).stderr.split() if word.isupper()}
    assert named == {"WARNING:", "TF_STATE", "REGION", "LOG_LEVEL"}
