"""Dependencies are pinned and hashed, and requirements.yml agrees with the collections in the `ansible` package."""

import json
import re
import sysconfig
import tomllib
from pathlib import Path

import ansible_patches
from packaging.requirements import Requirement
from packaging.specifiers import SpecifierSet
from supported_python import NEWEST, OLDEST

from tests.policy.rules import Break, rule_tests
from tests.support import ROOT
from tests.support.role_sources import load

COLLECTIONS = Path(sysconfig.get_path("purelib")) / "ansible_collections"
LOCKS = ["requirements.txt", "app/requirements.txt", "app/requirements-build.txt"]
PYTHONS = [f"3.{minor}" for minor in range(OLDEST[1], NEWEST[1] + 1)]


def collections_match(root: Path, installed: Path = COLLECTIONS) -> list[str]:
    """requirements.yml allows the versions that the `ansible` package brings."""
    violations = []
    for item in load(root / "requirements.yml")["collections"]:
        manifest = installed / item["name"].replace(".", "/") / "MANIFEST.json"
        version = json.loads(manifest.read_text())["collection_info"]["version"] if manifest.is_file() else "nowhere"
        if version == "nowhere" or version not in SpecifierSet(item["version"]):
            violations.append(
                f"{item['name']} is {item.get('version')} in requirements.yml and {version} in the ansible package"
            )
    return violations


def used_collections_are_required(root: Path) -> list[str]:
    text = "".join(
        path.read_text() for folder in ("roles", "playbooks", "runbooks") for path in (root / folder).rglob("*.yml")
    )
    used = set(re.findall(r"^\s*(?:- )?((?:community|ansible|containers)\.\w+)\.\w+:", text, re.M)) - {
        "ansible.builtin"
    }
    named = {item["name"] for item in load(root / "requirements.yml")["collections"]}
    return [f"{name} is used and not in requirements.yml" for name in sorted(used - named)]


def entries(text: str) -> list[str]:
    """The requirements of a lock file, each with its options on one line."""
    lines = [
        line for line in text.replace("\\\n", " ").splitlines() if line.strip() and not line.lstrip().startswith("#")
    ]
    return [line for line in lines if not line.startswith("-")]


def locks_are_hashed(root: Path) -> list[str]:
    violations = []
    for name in LOCKS:
        if not (root / name).is_file():
            violations.append(f"{name} is missing")
            continue
        text = (root / name).read_text()
        violations += [
            f"{name}: {e.split()[0]} has no version or no hash"
            for e in entries(text)
            if not re.match(r"\S+==\S+ .*--hash=sha256:[0-9a-f]{64}", e)
        ]
        if re.search(r"^\s*-{1,2}(i|f|index-url|extra-index-url|find-links)\b|https?://", text, re.M):
            violations.append(f"{name} names where packages come from; that is the machine's own setting")
    return violations


def unlocked(root: Path, lines: list[str]) -> list[str]:
    """Requirements that requirements.txt does not satisfy with exactly one version, on each supported Python."""
    lock = [Requirement(entry.partition("--hash")[0]) for entry in entries((root / "requirements.txt").read_text())]
    wanted = [Requirement(line) for line in lines]
    violations = []
    for python in PYTHONS:
        environment = {"python_version": python, "python_full_version": f"{python}.0"}
        needed, locked = (
            [each for each in group if not each.marker or each.marker.evaluate(environment)] for group in (wanted, lock)
        )
        for name in {each.name for each in wanted}:
            required, found = (
                [str(each.specifier) for each in group if each.name == name] for group in (needed, locked)
            )
            if len(found) != 1 or required not in (found, [""]):
                violations.append(f"{name} on Python {python}: {required} is required, {found} is in requirements.txt")
    return violations


def project(root: Path) -> dict:
    return tomllib.loads((root / "pyproject.toml").read_text())["project"]


def the_package_needs_the_same(root: Path) -> list[str]:
    """holdfast-deploy's dependencies are pinned to the versions that the checkout is tested with."""
    needed = project(root)["dependencies"]
    return [f"{line} is not pinned" for line in needed if not Requirement(line).specifier] + unlocked(root, needed)


def pins_are_locked(root: Path) -> list[str]:
    """Everything in requirements.in is locked, at its pinned version if it has one."""
    return unlocked(root, [line.partition("#")[0] for line in entries((root / "requirements.in").read_text())])


def test_pip_and_the_launchers_accept_the_same_pythons():
    accepted = SpecifierSet(project(ROOT)["requires-python"])
    assert list(accepted.filter(f"3.{minor}" for minor in range(40))) == PYTHONS
    assert (ROOT / ".python-version").read_text().strip() == PYTHONS[-1]


def test_the_patches_accept_exactly_the_pinned_dependency_versions():
    tested = ansible_patches.TESTED
    for name, series in tested.items():
        pinned = re.findall(rf"^{name}==(\d+)\.(\d+)", (ROOT / "requirements.txt").read_text(), re.M)
        assert {(int(major), int(minor)) for major, minor in pinned} == series


RULES = [
    collections_match,
    used_collections_are_required,
    locks_are_hashed,
    pins_are_locked,
    the_package_needs_the_same,
]

HASH = "--hash=sha256:" + "0" * 64
GOOD = {
    "requirements.yml": "collections:\n"
    + "".join(
        f"  - {{name: {c['name']}, version: '{c['version']}'}}\n"
        for c in load(ROOT / "requirements.yml")["collections"]
    ),
    "roles/lamp/tasks/main.yml": "- name: x\n  community.docker.docker_image:\n",
    "playbooks/site.yml": "",
    "runbooks/x.yml": "",
    "pyproject.toml": '[project]\ndependencies = ["lamp==1.0"]\n',
    "requirements.in": "lamp==1.0\nshade  # why\n",
} | dict.fromkeys(LOCKS, f"lamp==1.0 \\\n    {HASH}\n    # via x\nshade==2 \\\n    {HASH}\n")
BREAKS: list[Break] = [
    (collections_match, "requirements.yml", ">=", ">=99."),
    (collections_match, "requirements.yml", "community.docker", "community.podman"),
    (used_collections_are_required, "roles/lamp/tasks/main.yml", "community.docker", "community.podman"),
    (locks_are_hashed, "requirements.txt", "shade==2 \\\n    " + HASH, "shade==2"),
    (locks_are_hashed, "app/requirements.txt", "shade==2", "shade>=2"),
    (locks_are_hashed, "requirements.txt", "lamp==1.0", "--index-url x\nlamp==1.0"),
    (locks_are_hashed, "app/requirements-build.txt", "", ""),
    (pins_are_locked, "requirements.in", "1.0", "1.1"),
    (pins_are_locked, "requirements.in", "shade", "shadow"),
    (the_package_needs_the_same, "pyproject.toml", "==1.0", "==1.1"),
    (the_package_needs_the_same, "pyproject.toml", "==1.0", ""),
    (the_package_needs_the_same, "pyproject.toml", "==1.0", "==1.0; python_version < '3.15'"),
    (the_package_needs_the_same, "pyproject.toml", "lamp", "moon"),
]


test_project_passes, test_valid_tree_passes, test_broken_tree_fails = rule_tests(RULES, GOOD, BREAKS)
