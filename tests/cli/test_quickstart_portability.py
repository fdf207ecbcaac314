"""bin/quickstart with other machines' shells and Docker plugins. `docker` is a stub."""

import re
from pathlib import Path

import pytest
import yaml

from tests.cli.quickstart_checkout import quickstart
from tests.support import ROOT
from tests.support.programs import succeeded

#: bash 3.2 takes the parenthesis after a case pattern for the end of the command substitution.
CASE_IN_SUBSTITUTION = re.compile(r"\$\((?:[^()]|\([^()]*\))*?\bcase\s[^()]*\sin\s[^()]*\)")


def test_no_script_for_macos_has_a_case_inside_a_command_substitution():
    assert CASE_IN_SUBSTITUTION.search("a=$(b=$(c)\ncase $b in x) d ;; esac)"), "negative control"
    scripts = [ROOT / "bin/quickstart", ROOT / "bin/vault-password", *ROOT.glob("app/compose/*.sh")]
    assert [path.name for path in scripts if CASE_IN_SUBSTITUTION.search(path.read_text())] == []


@pytest.fixture
def builds(app):
    def run(settings: str = "", failing: str | None = None) -> list[list[str]]:
        """The arguments of each build, after adding `settings` to .env."""
        succeeded(quickstart(app))
        with (app / ".env").open("a") as file:
            file.write(settings)
        calls = []
        succeeded(quickstart(app, failing, calls.append))
        return [call.args for call in calls if "build" in call.args]

    return run


def test_buildx_builds_the_images_of_the_compose_file_with_the_users_settings(app, builds):
    calls = builds('export BUILD_NETWORK = host # DNS\r\nBASE_IMAGE=mirror/debian\nEXTRA_CA_FILE="our ca.pem"\r\n')
    services = yaml.safe_load((ROOT / "app/compose.yaml").read_text())["services"].values()
    expected = {service["image"]: (app / service["build"]["context"]).resolve() for service in services}
    assert {call[-2]: Path(call[-1]).resolve() for call in calls} == expected
    assert all({"buildx", "host", "BASE_IMAGE=mirror/debian"} <= set(call) for call in calls)
    assert calls[-1][calls[-1].index("--secret") + 1].endswith("/app/our ca.pem")


def test_compose_builds_the_images_if_buildx_is_missing(builds):
    assert [call[0] for call in builds(failing="buildx")] == ["compose"]
