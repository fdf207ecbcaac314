"""The roles follow the settings and routes that the service declares."""

from dataclasses import replace

import pytest
from holdfast.server.routes import ALL, ViewRoute
from holdfast.settings import DECLARED, Setting
from holdfast_cli.dev.declarations import generate

from tests.support import ROOT


def outdated(settings=(), routes=()):
    """The files that these additional or changed declarations would rewrite."""
    files = generate(ROOT, (DECLARED | {setting.name: setting for setting in settings}).values(), [*ALL, *routes])
    return {path.name for path, text in files.items() if path.read_text() != text}


def test_the_generated_parts_are_current():
    assert not outdated(), "run: PYTHONPATH=cli python -m holdfast_cli.dev.declarations"


def test_a_new_variable_reaches_role_app():
    setting = replace(DECLARED["SESSION_TTL_SEC"], variable="app_example_seconds")
    assert outdated([setting]) == {"main.yml", "argument_specs.yml", "app.yaml.j2"}


@pytest.mark.parametrize("setting", [Setting("EXAMPLE", 1), Setting("MAX_STALENESS_MS", 500)])
def test_a_setting_must_be_documented_with_its_default(setting):
    with pytest.raises(ValueError, match=setting.name):
        outdated([setting])


def test_the_edge_forwards_a_new_route_only_on_request():
    assert not outdated(routes=[ViewRoute("/example", "")])
    assert outdated(routes=[ViewRoute("/example", "", edge=True)]) == {"haproxy.cfg.j2"}


@pytest.mark.parametrize("path", ["/metrics", "/{name}"])
def test_a_route_must_not_expose_an_internal_one(path):
    with pytest.raises(ValueError, match="/metrics"):
        outdated(routes=[ViewRoute(path, "", method="POST", edge=True)])
