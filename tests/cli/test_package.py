"""The package holdfast-deploy: built from the files under Git, installed by pip, and used from an empty folder."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from holdfast import __version__

from tests.support import ROOT
from tests.support.operator_setup import VAULT_PASSWORD, FailingRunbook
from tests.support.plays import run

#: Files that the package omits. A new top-level directory must be added here or to the package.
LEFT_OUT = re.compile(
    r"(\.ci|\.config|\.github|client|molecule|tests|app/tests|app/benchmarks)/|cli/holdfast_cli/dev/"
    r"|bin/(control|drills|holdfast-deploy|quickstart|test)$|(?!ansible\.cfg)[^/]+$"
)
#: Untracked files in a used checkout, which must not be packaged.
UNTRACKED = [
    "inventories/mine/hosts.yml",
    ".lab/secrets/key",
    "app/.env",
    "app/.secrets/key",
    "roles/app/files/__pycache__/x.pyc",
]


@pytest.fixture(scope="module")
def checkout(tmp_path_factory):
    place = tmp_path_factory.mktemp("package") / "checkout"
    for name in subprocess.run(
        ["git", "ls-files", "-z"], cwd=ROOT, capture_output=True, text=True, check=True
    ).stdout.split("\0")[:-1]:
        (place / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, place / name, follow_symlinks=False)
    git = ["git", "-C", place, "-c", "user.name=test", "-c", "user.email=test@example.net"]
    for command in (["init", "-q"], ["add", "-A", "-f"], ["commit", "-q", "--no-verify", "-m", "x"]):
        subprocess.run([*git, *command], check=True)
    for name in UNTRACKED:
        (place / name).parent.mkdir(parents=True, exist_ok=True)
        (place / name).write_text("mine")
    return place


class Installed:
    """The installed package, for a user with an outdated community.crypto in ~/.ansible."""

    def __init__(self, place: Path) -> None:
        self.place, self.home = place / "packages", place / "home"
        older = self.home / ".ansible/collections/ansible_collections/community/crypto"
        (older / "plugins/modules").mkdir(parents=True)
        (older / "MANIFEST.json").write_text(json.dumps({"collection_info": {"version": "1.0.0"}}))
        (place / "empty").mkdir()

    def __call__(self, *arguments: str | Path, code: int = 0, **more: str) -> str:
        """Run holdfast-deploy from an empty directory, and return its output."""
        env = {name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE_", "HOLDFAST_"))}
        env |= {
            "HOME": str(self.home),
            "PYTHONPATH": str(self.place),
            "ANSIBLE_NOCOLOR": "1",
            "HOLDFAST_LAB_STATE": "no-lab",
        } | more
        done = subprocess.run(
            [self.place / "bin/holdfast-deploy", *arguments],
            cwd=self.home.parent / "empty",
            env=env,
            capture_output=True,
            text=True,
        )
        assert done.returncode == code, done.stdout[-3000:] + done.stderr[-3000:]
        return done.stdout


@pytest.fixture(scope="module")
def deploy(checkout):
    installed = Installed(checkout.parent)
    pip = [
        sys.executable,
        "-m",
        "pip",
        "install",
        "-q",
        "--no-deps",
        "--no-build-isolation",
        "--target",
        installed.place,
        checkout,
    ]
    done = subprocess.run(pip, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return installed


def files(tree: Path, names: list[str]) -> dict[str, tuple[bytes, bool]]:
    """Return {name: (content, is executable)}, following symlinks."""
    found = [place for name in names for place in (tree / name).rglob("*") if place.is_file()] + [
        tree / name for name in names
    ]
    return {
        str(place.relative_to(tree)): (place.read_bytes(), os.access(place, os.X_OK))
        for place in found
        if place.is_file()
    }


def test_the_package_contains_exactly_the_tracked_files(checkout, deploy):
    tracked = subprocess.run(
        ["git", "ls-files"], cwd=checkout, capture_output=True, text=True, check=True
    ).stdout.splitlines()
    wanted = files(checkout, [name for name in tracked if not LEFT_OUT.match(name)])
    tree = deploy.place / "holdfast_deploy"
    packaged = files(
        tree, [str(place.relative_to(tree)) for place in tree.rglob("*") if place.is_file() and place.suffix != ".pyc"]
    )
    assert sorted(packaged) == sorted(wanted)
    assert [name for name in wanted if packaged[name] != wanted[name]] == []
    assert "runbooks/group_vars/zones.yml" in packaged


def test_the_service_package_is_complete(checkout, tmp_path):
    shutil.copytree(checkout / "app", tmp_path / "app")  # the build leaves files beside the sources
    pip = [
        sys.executable,
        "-m",
        "pip",
        "install",
        "-q",
        "--no-deps",
        "--no-build-isolation",
        "--target",
        tmp_path / "packages",
    ]
    subprocess.run([*pip, tmp_path / "app"], check=True)
    packaged = [
        place for place in (tmp_path / "packages/holdfast").rglob("*") if place.is_file() and place.suffix != ".pyc"
    ]
    tracked = subprocess.run(
        ["git", "ls-files", "holdfast"], cwd=checkout / "app/src", capture_output=True, text=True, check=True
    ).stdout
    assert sorted(str(place.relative_to(tmp_path / "packages")) for place in packaged) == sorted(tracked.splitlines())
    env = os.environ | {"PYTHONPATH": str(tmp_path / "packages")}
    result = subprocess.run(
        [tmp_path / "packages/bin/holdfast", "--help"],
        cwd=tmp_path,
        env=env,
        capture_output=True,
        text=True,
        check=True,
    )
    assert "usage: holdfast" in result.stdout
    assert (tmp_path / f"packages/holdfast-{__version__}.dist-info").is_dir()


@pytest.mark.parametrize(
    "source", ["{}/client", pytest.param("git+file://{}#subdirectory=client", marks=pytest.mark.long)]
)
def test_the_client_has_the_same_version(checkout, deploy, tmp_path, source):
    pip = [sys.executable, "-m", "pip", "install", "-q", "--no-deps", "--no-build-isolation", "--target", tmp_path]
    subprocess.run([*pip, source.format(checkout)], check=True)
    env = os.environ | {"PYTHONPATH": str(tmp_path)}
    output = subprocess.check_output([tmp_path / "bin/holdfast-client", "--version"], env=env, text=True)
    assert output.split() == ["holdfast-client", deploy("--version").split()[1]]


def test_the_package_version_includes_the_commit(checkout, deploy):
    """Without the commit in the version, `pip install --upgrade` would keep the old package."""
    commit = subprocess.check_output(["git", "rev-parse", "--short=8", "HEAD"], cwd=checkout, text=True).strip()
    assert list(deploy.place.glob(f"holdfast_deploy-{__version__}+*.g{commit}.dist-info"))


def test_the_tagged_commit_and_a_tree_without_git_have_the_plain_version(checkout, tmp_path):
    def versions():
        commands = [tmp_path / "bin/holdfast-deploy", "--version"], ["-m", "hatchling", "version"]
        return {
            subprocess.check_output([sys.executable, *command], cwd=tmp_path, text=True).split()[-1]
            for command in commands
        }

    subprocess.run(["git", "clone", "-q", checkout, tmp_path], check=True)
    subprocess.run(["git", "tag", f"v{__version__}"], cwd=tmp_path, check=True)
    assert versions() == {__version__}
    (tmp_path / "ansible.cfg").write_text("")
    [edited] = versions()
    assert edited.startswith(f"{__version__}+") and edited.endswith(".dirty")
    shutil.rmtree(tmp_path / ".git")
    assert versions() == {__version__}


def test_run_records_contain_the_package_version(deploy):
    program = "import holdfast_evidence, holdfast_ops.version as v; print(v.commit())"
    env = os.environ | {"PYTHONPATH": f"{deploy.place}/holdfast_deploy/plugins/callback:{deploy.place}"}
    output = subprocess.check_output([sys.executable, "-c", program], env=env, text=True).strip()
    assert (deploy.place / f"holdfast_deploy-{output}.dist-info").is_dir()


@pytest.mark.parametrize("typed", ["--version", "lab --version"])
def test_the_version_option_prints_the_installed_version(deploy, typed):
    assert (deploy.place / f"holdfast_deploy-{deploy(*typed.split()).split()[1]}.dist-info").is_dir()


@pytest.mark.long
def test_a_runbook_rolls_back_under_ansible_runner(deploy, tmp_path):
    runbook = FailingRunbook(tmp_path, deploy.place / "holdfast_deploy")
    runbook.env["PYTHONPATH"] = str(deploy.place)
    runbook.assert_cleaned_up(runbook.run(runbook.runner("--ask-vault-pass", {"Vault password:": VAULT_PASSWORD})))


def test_where_prints_the_installation_directory(deploy):
    assert deploy("where").strip() == str(deploy.place / "holdfast_deploy")


@pytest.mark.parametrize(
    ("named", "least"), [("dr_failover.yml", 1), pytest.param("*.yml", 21, marks=pytest.mark.long)]
)
def test_packaged_playbooks_and_runbooks_pass_the_syntax_check(deploy, named, least):
    tree = deploy.place / "holdfast_deploy"
    books = sorted([*tree.glob(f"playbooks/{named}"), *tree.glob(f"runbooks/{named}")])
    output = deploy("site", *books, "--syntax-check")
    assert [line for line in output.splitlines() if line] == [
        f"playbook: {book}" for book in [tree / "playbooks/site.yml", *books]
    ]
    assert len(books) >= least


def test_secrets_are_made_for_a_new_inventory(deploy):
    place = deploy.home.parent / "empty/mine"
    assert "site -i mine" in deploy("init", "mine", "--example")
    password = deploy("vault-password").strip()
    assert "The vault is" in deploy("secrets", "-i", "mine", ANSIBLE_VAULT_PASSWORD_FILE=password)
    assert (place / "group_vars/all/vault.yml").read_text().startswith("$ANSIBLE_VAULT;")
    assert "not empty" in deploy("init", "mine", code=1)


@pytest.mark.parametrize(
    ("typed", "expected"),
    [
        ("sitte", "backup, health,"),
        ("dr_failover", "holdfast-deploy run dr_failover"),
        ("run", "dr_failover"),
        ("run dr_follows.yml", "there is no 'dr_follows.yml'"),
        ("site --check", "add -i INVENTORY"),
        ("init yours", "--host, --user, --key"),
        ("lab ssh lab-a1", "there is no lab on this machine"),
    ],
)
def test_usage_errors_have_a_cause_and_a_fix(deploy, typed, expected):
    answer = deploy(*typed.split(), code=1)
    assert answer.startswith("Cause: ") and "\nFix:   " in answer and expected in answer


def test_a_runbook_without_arguments_prints_its_header(deploy):
    for typed in (["run", "dr_failover"], ["runbooks/dr_failover.yml"]):
        output = deploy(*typed)
        assert "\nWhen to use: " in output and "Command: holdfast-deploy run dr_failover -i" in output


def test_image_source_hashes_are_the_same_in_checkout_and_package(checkout, deploy, tmp_path):
    """If the hashes differed, switching between a checkout and the package would rebuild and redeploy the images."""
    listed = yaml.safe_load((ROOT / "playbooks/images.yml").read_text())
    images = next(play["vars"]["images_list"] for play in listed if "images_list" in play.get("vars", {}))
    contexts = [
        {
            "name": f"{image['name']} {which}",
            "context": image["context"].replace("{{ playbook_dir }}", f"{tree}/playbooks"),
        }
        for image in images
        for which, tree in (("cloned", checkout), ("installed", deploy.place / "holdfast_deploy"))
    ]
    tasks = [
        {"ansible.builtin.import_role": {"name": "images", "tasks_from": "sources"}},
        {"ansible.builtin.copy": {"content": "{{ __images_hashes | to_json }}", "dest": str(tmp_path / "hashes")}},
    ]
    given = {"images_list": contexts, "images_base": "debian:trixie-slim"}
    code, output = run(tmp_path, {"hosts": "operations", "vars": given, "tasks": tasks}, {"one": {}})
    assert code == 0, output
    hashes = json.loads((tmp_path / "hashes").read_text())
    assert len(set(hashes.values())) == len(images) == 3
    assert all(hashes[f"{image['name']} cloned"] == hashes[f"{image['name']} installed"] for image in images)
