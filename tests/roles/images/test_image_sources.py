"""An image's tag is a hash of its sources, independent of the checkout's path.

A change that the hash missed would never be built.
"""

import json

import pytest

from tests.support.plays import run


@pytest.fixture(scope="module", params=["plain", "tests", "benchmarks/x.egg-info", ".pytest_cache"])
def hashes(request, tmp_path_factory):
    """Source hashes for a checkout under the given directory: unchanged, with a changed test, and with a changed
    service.
    """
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
    code, output = run(place, {"hosts": "operations", "vars": given, "tasks": tasks}, {"one": {}})
    assert code == 0, output
    return json.loads((place / "hashes").read_text())


def test_changing_the_service_changes_the_hash(hashes):
    assert hashes["service"] != hashes["one"]


def test_changing_a_test_keeps_the_hash(hashes):
    assert hashes["test"] == hashes["one"]


def test_the_hash_does_not_depend_on_the_checkout_path(hashes):
    # The value from release f06a5c5, so that an upgrade does not rebuild an unchanged image.
    assert hashes["one"] == "32abf5787f78283dfc026765409fa664a8ad69826ac22048099b53ee5900b363"
