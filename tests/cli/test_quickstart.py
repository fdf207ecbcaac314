"""The files that bin/quickstart writes. The Molecule scenario quick_try runs it with the real Compose."""

import shutil

import pytest

from tests.cli.quickstart_checkout import quickstart
from tests.support.programs import succeeded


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
