"""How versions are derived from Compose files (including an earlier release's), recorded, and restored by a
rollback.
"""

import json
import subprocess

import pytest
import yaml
from holdfast_ops.rollout import app_version, versions

from tests.support import ROOT
from tests.support.plays import run_play
from tests.support.role_rendering import JINJA

HOST_VARIABLES = {
    "app_region": "east",
    "app_zone": "a",
    "app_nodes": [{"name": "db_g1", "host": "one", "address": "192.0.2.1", "port": 6379}],
    "app_local_nodes": ["db_g1"],
    "app_redis_password": "p",
    "app_secret_key": "k",
    "app_api_tokens": [],
}


def rendered(place, **given):
    """The version that role app derives from its Compose file with these variables. Settings may be strings."""
    place.mkdir(exist_ok=True)
    write = {"ansible.builtin.copy": {"content": "{{ app_host_version | to_json }}", "dest": str(place / "version")}}
    tasks = [{"ansible.builtin.import_role": {"name": "app", "tasks_from": "version"}}, write]
    done = run_play(place, {"tasks": tasks}, "-e", json.dumps(HOST_VARIABLES | given), hosts={"one": {}})
    assert done.returncode == 0, done.stdout
    return json.loads((place / "version").read_text())["wanted"]


def image(letter):
    return "192.0.2.9:5000/holdfast/app@sha256:" + letter * 64


def test_a_version_name_is_reproducible_from_image_and_settings(tmp_path):
    one = rendered(tmp_path / "1", app_image=image("a"))
    other, tuned = (
        rendered(tmp_path / "2", app_image=image("b")),
        rendered(tmp_path / "3", app_image=image("a"), app_log_level="ERROR"),
    )
    assert one["version"].startswith("aaaaaaaa-") and one["image"] == image("a")
    assert other["version"].split("-") == ["bbbbbbbb", one["version"].split("-")[1]]
    assert tuned["version"].startswith("aaaaaaaa-") and tuned["version"] != one["version"]
    assert tuned["settings"] == one["settings"] | {"app_log_level": "ERROR"}
    assert rendered(tmp_path / "4", app_image=image("a"), **tuned["settings"]) == tuned, (
        "the recorded settings reproduce the version"
    )


def test_optional_settings_are_part_of_the_version_and_a_rollback_restores_them(tmp_path):
    several = {"app_image": image("a"), "app_workers": 2, "app_expiry_grace_seconds": 3600}
    two = rendered(tmp_path / "two", **several)
    assert (two["settings"]["app_workers"], two["settings"]["app_expiry_grace_seconds"]) == ("2", "3600")
    assert two["version"] == "aaaaaaaa-1aeb4f"
    recorded = {name: value for name, value in two["settings"].items() if name not in several}
    before = version({"app": image("a")}, since="1", settings={"all": recorded})
    back = rendered(tmp_path / "back", **several | versions.versions_values(before, "one"))
    assert back["settings"] == recorded
    assert back["version"] == "aaaaaaaa-8978a0" != two["version"], (
        "default settings must keep their released version name"
    )
    known = versions.versions_left([before], version(OLD, settings={"all": two["settings"]}), "2", "run", "slow")
    assert versions.versions_again(known, two["settings"], "one")["runs"] == {
        "app_workers": 1,
        "app_expiry_grace_seconds": 1800,
    }


def test_the_state_backend_is_not_part_of_the_version(tmp_path):
    enabled = rendered(tmp_path, app_image=image("a"), app_tfstate=True)
    assert enabled["tfstate"] and enabled["version"] == "aaaaaaaa-8978a0" and "app_tfstate" not in enabled["settings"]


def test_a_zone_change_does_not_create_a_version(tmp_path):
    """If the list of joining or leaving nodes were part of the version, a rollback could restore an outdated list."""
    during = rendered(tmp_path / "during", app_image=image("a"), app_changing_nodes=["db_g1"])
    assert during == rendered(tmp_path / "after", app_image=image("a"))


def test_settings_are_parsed_from_the_first_releases_compose_file():
    """Rolling back the first upgrade needs these settings."""
    template = subprocess.run(
        ["git", "show", "f06a5c5:roles/app/templates/app.yaml.j2"], cwd=ROOT, capture_output=True, text=True
    )
    if template.returncode:
        pytest.skip("a checkout without its history")
    defaults = yaml.safe_load((ROOT / "roles/app/defaults/main.yml").read_text())
    inner = {"ansible_managed": "", "__app_hash": "h", "__app_replicators": ["app_replicate"], "app_image": image("c")}
    compose_file = JINJA.from_string(template.stdout).render({**defaults, **HOST_VARIABLES, **inner})
    assert app_version.app_layout(compose_file)["variables"]["app_local_nodes"] == ["db_g1"]
    parsed = app_version.app_version(compose_file)
    assert (parsed["version"], parsed["image"]) == ("", image("c"))
    assert parsed["settings"]["app_network_timeout_seconds"] == "1.0" and parsed["settings"]["app_replicas"] == 2
    assert set(parsed["settings"]) <= set(defaults)


def test_a_rollback_renders_the_deployed_layout_whatever_the_inventory_says(tmp_path):
    def compose_file(**variables):
        read = {"ansible.builtin.import_role": {"name": "app", "tasks_from": "layout"}}
        template = {"src": f"{ROOT}/roles/app/templates/app.yaml.j2", "dest": str(tmp_path / "app.yaml")}
        given = json.dumps(HOST_VARIABLES | {"app_image": image("c")} | variables)
        done = run_play(tmp_path, {"tasks": [read, {"ansible.builtin.template": template}]}, "-e", given)
        assert done.returncode == 0, done.stdout
        return (tmp_path / "app.yaml").read_text()

    nodes = [{"name": f"db_g{n}", "host": "one", "address": "192.0.2.1", "port": 6378 + n} for n in (1, 2)]
    layout = {"app_zone": "01", "app_nodes": nodes, "app_peer_nodes": nodes, "app_peer_region": "no"}
    layout |= {"app_local_nodes": ["db_g1", "db_g2"], "app_changing_nodes": ["db_g2"], "app_tfstate": True}
    layout |= {"app_witness": "192.0.2.9:6379", "app_failover_rpo_seconds": 7, "app_secret_key": "another"}
    deployed = compose_file(**layout)
    kept = app_version.app_layout(deployed)
    assert compose_file(**kept["variables"], __app_kept_hash=kept["secrets_hash"]) == deployed


def test_only_declared_settings_become_variables():
    service = {"image": "i", "labels": {}, "deploy": {"resources": {"limits": {"cpus": "1", "memory": "1G"}}}}
    compose = {
        "x-service": service,
        "x-settings": {"LISTEN": "[::]:8000", "DRAIN_SEC": "5"},
        "services": {"app_cp_1": {}},
    }
    recorded = app_version.app_version(json.dumps(compose))["settings"]
    assert recorded.keys() == {"app_drain_seconds", "app_replicas", "app_cpus", "app_memory_limit"}


OLD, NEW = ({"app": image(letter), "edge": "edge"} for letter in "ab")
LOCKED = {**NEW, "sources": {"app": "sources of b", "edge": "e"}}
TUNED = {"app_log_level": "INFO", "app_replicas": 2}


def host(images, name="aaaaaaaa-111111", other="", **settings):
    """The report of a host that runs these images. ``other`` gives its second instance a different version."""
    given = {"version": name, "settings": TUNED | settings}
    both = [images["app"], NEW["app"] if other else images["app"]]
    rows = [
        f"app_cp_{number} {one} {version}"
        for number, one, version in zip((1, 2), both, (name, other or name), strict=True)
    ]
    return versions.versions_here([*rows, f"edge {images['edge']} ", "db_g1 node "], given)


def version(images, name="aaaaaaaa-111111", **more):
    return {"version": name, "images": images, "sources": {}, "settings": {"all": TUNED}} | more


def test_components_that_differ_from_the_target_are_outdated():
    here, named = host(OLD), "aaaaaaaa-111111"
    assert versions.versions_behind(here, named, OLD) == []
    assert versions.versions_behind(here, named, NEW) == ["app"]
    assert versions.versions_behind(here, "aaaaaaaa-222222", OLD) == ["app"], (
        "different settings must make the app outdated"
    )
    assert versions.versions_behind(here, named, OLD | {"edge": "another"}) == ["edge"]
    assert versions.versions_behind(host(OLD, other="bbbbbbbb-111111"), named, OLD) == ["app"], (
        "one outdated instance must count"
    )
    surplus = versions.versions_here(["app_cp_1 x v", "app_cp_3 y w", "edge e "], {"settings": {"app_replicas": 1}})
    assert versions.versions_behind(surplus, "v", {"app": "x", "edge": "e"}) == [], "surplus instances must be ignored"


def test_the_previous_version_is_known_after_an_interrupted_rollout():
    known = [version(OLD, since="1")]
    new = host(NEW, "bbbbbbbb-111111")
    first = versions.versions_running({"a": host(OLD), "b": host(OLD)}, [], LOCKED)
    assert (first["images"], first["settings"], first["sources"]) == (OLD, {"all": TUNED}, {"edge": "e"})
    assert versions.versions_running({"a": new, "b": host(OLD)}, known, LOCKED) == known[0]
    by_hand = versions.versions_running({"a": new, "b": new}, known, LOCKED)
    assert (by_hand["images"], by_hand["sources"]) == (NEW, LOCKED["sources"]), "an unrecorded version must be detected"


def test_per_host_settings_are_preserved():
    made = versions.versions_made({"a": host(OLD), "b": host(OLD, app_log_level="ERROR")}, OLD, LOCKED)
    assert versions.versions_values(made, "a") == {
        "app_image": OLD["app"],
        "edge_image": "edge",
        **app_version.with_defaults(TUNED),
    }
    assert versions.versions_values(made, "b")["app_log_level"] == "ERROR"


def test_a_rollback_to_previous_skips_versions_that_were_already_rolled_back():
    oldest = version(OLD | {"edge": "older"}, "99999999-111111", since="1")
    old, new = version(OLD, since="2"), version(NEW, "bbbbbbbb-111111", since="3")

    def chosen(hosts, known, wanted="previous"):
        found = versions.versions_chosen(hosts, known, LOCKED, wanted)
        return found["from"].get("version"), found["to"].get("version")

    runs_new, runs_old = host(NEW, "bbbbbbbb-111111"), host(OLD)
    known = [new, old, oldest]
    assert chosen({"a": runs_new}, known) == ("bbbbbbbb-111111", "aaaaaaaa-111111")
    assert chosen({"a": runs_new}, known, "0.1.0-99999999-111111")[1] == "99999999-111111"
    assert chosen({"a": runs_new}, known, "12345678") == ("bbbbbbbb-111111", None)
    assert chosen({"a": runs_new}, [new]) == ("bbbbbbbb-111111", None)

    rolled_back = versions.versions_left(known, new, "4", "run", "slow")
    assert chosen({"a": runs_old, "b": runs_new}, rolled_back) == ("bbbbbbbb-111111", "aaaaaaaa-111111"), (
        "an interrupted rollback must be resumed"
    )
    assert chosen({"a": runs_old}, versions.versions_recorded(rolled_back, old, "5")) == (
        "aaaaaaaa-111111",
        "99999999-111111",
    )
    assert chosen({"a": runs_old}, rolled_back, "bbbbbbbb-111111")[1] == "bbbbbbbb-111111", (
        "a rolled back version can still be selected by name"
    )


def test_the_record_tracks_current_and_rolled_back_versions():
    old, new = version(OLD), version(NEW, "bbbbbbbb-111111")
    known = versions.versions_recorded(versions.versions_recorded([], old, "1"), new, "2")
    assert [(one["version"], one["since"]) for one in known] == [("bbbbbbbb-111111", "2"), ("aaaaaaaa-111111", "1")]
    assert versions.versions_recorded(known, new, "3") == known, "recording the same version again must change nothing"
    rolled_back = versions.versions_left(known, new, "4", "run", "slow")
    assert rolled_back[0]["left"] == {"at": "4", "run": "run", "why": "slow"}
    assert versions.versions_current(rolled_back)["version"] == "aaaaaaaa-111111"
    again = versions.versions_recorded(rolled_back, new, "5")
    assert versions.versions_current(again)["since"] == "5" and "left" not in again[0]


def test_rolled_back_settings_are_recognized_and_the_running_values_suggested():
    bad = version(OLD, "aaaaaaaa-222222", settings={"all": TUNED | {"app_log_level": "DEBUG"}})
    known = versions.versions_left([version(OLD, since="1")], bad, "2", "run", "slow")
    again = versions.versions_again(known, TUNED | {"app_log_level": "DEBUG"}, "a")
    assert (again["version"], again["runs"]) == ("aaaaaaaa-222222", {"app_log_level": "INFO"})
    assert (
        versions.versions_again(known, TUNED, "a")
        == {}
        == versions.versions_again(known, TUNED | {"app_log_level": "ERROR"}, "a")
    )
    same_settings = versions.versions_left([version(OLD, since="1")], version(NEW), "2", "run", "slow")
    assert versions.versions_again(same_settings, TUNED, "a") == {}, "an image-only rollback must not flag the settings"


def test_an_image_hash_selects_a_version_unless_it_is_ambiguous():
    known = [version(NEW, "bbbbbbbb-111111", since="3"), version(OLD, since="2")]
    assert versions.versions_chosen({"a": host(OLD)}, known, LOCKED, "bbbbbbbb")["to"] == known[0]
    known.append(version(NEW, "bbbbbbbb-222222", since="1"))
    assert versions.versions_chosen({"a": host(OLD)}, known, LOCKED, "bbbbbbbb")["to"] == {}
