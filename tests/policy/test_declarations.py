"""The roles follow the settings and routes that the service declares."""

from dataclasses import replace

import pytest
import yaml
from holdfast.server.routes import ALL, ViewRoute
from holdfast.settings import DECLARED, Setting
from holdfast_cli.dev.declarations import WIDTH, generate, option_text

from tests.support import ROOT


def outdated(settings=(), routes=()):
    """The files that these additional or changed declarations would rewrite."""
    files = generate(ROOT, (DECLARED | {setting.name: setting for setting in settings}).values(), [*ALL, *routes])
    return {path.name for path, text in files.items() if path.read_text() != text}


def test_the_generated_parts_are_current():
    assert not outdated(), "run: PYTHONPATH=cli python -m holdfast_cli.dev.declarations"


@pytest.mark.parametrize("repeats", [1, 4, 20])
def test_an_option_fits_the_width_and_keeps_its_values(repeats):
    spec = {"choices": ["on", "off"], "description": " ".join(["AP: a zone's read-only #1"] * repeats)}
    text = option_text("app_example", spec)
    assert yaml.safe_load(text) == {"app_example": spec}
    assert max(map(len, text.splitlines())) <= WIDTH and "[" not in text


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
