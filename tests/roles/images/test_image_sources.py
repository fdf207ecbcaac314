"""An image's name follows its sources, wherever the checkout lies: else a changed service is never built."""

import json

import pytest
from plays import run


@pytest.fixture(scope="module", params=["plain", "tests", "benchmarks/x.egg-info", ".pytest_cache"])
def hashes(request, tmp_path_factory):
    """Hashes of the same sources in that folder: as they are, with a changed test, and with a changed service."""
    place = tmp_path_factory.mktemp("images")
    checkout = place / request.param / "checkout"
    contexts = []
    for name, service, test in (("one", "a", "a"), ("test", "a", "b"), ("service", "b", "a")):
        context = checkout / name / "app"
        files = {"Dockerfile": "FROM x", "src/service.py": service}
        files |= dict.fromkeys(["tests/test_service.py", "src/__pycache__/x.txt", ".secrets/key"], test)
        for path, text in files.items():
            (context / path).parent.mkdir(parents=True, exist_ok=True)
            (context / path).write_text(text)
        contexts.append({"name": name, "context": str(context)})
    tasks = [
        {"ansible.builtin.import_role": {"name": "images", "tasks_from": "sources"}},
        {"ansible.builtin.copy": {"content": "{{ __images_hashes | to_json }}", "dest": str(place / "hashes")}},
    ]
    given = {"images_list": contexts, "images_base": "debian:trixie-slim"}
    code, said = run(place, {"hosts": "operations", "vars": given, "tasks": tasks}, {"one": {}})
    assert code == 0, said
    return json.loads((place / "hashes").read_text())


def test_a_changed_service_has_another_name(hashes):
    assert hashes["service"] != hashes["one"]


def test_a_changed_test_has_not(hashes):
    assert hashes["test"] == hashes["one"]


def test_the_name_is_the_same_everywhere(hashes):
    # As commit f06a5c5 computes it: a release that changes nothing of an image does not build it again.
    assert hashes["one"] == "32abf5787f78283dfc026765409fa664a8ad69826ac22048099b53ee5900b363"
