"""Maps changed files to the proof groups that they affect.

A test file affects the groups that run or import it. For product code, AREAS lists the groups most likely to catch a
bug that the gate misses. Any other file affects every group.
"""

import functools
import hashlib
import os
import re
from collections.abc import Callable, Iterable
from fnmatch import fnmatchcase
from pathlib import Path

from holdfast_ops import paths
from holdfast_ops.checkout import git
from holdfast_ops.errors import Problem

from .commands import ROLE_SCENARIOS
from .proofs import GROUPS, JOURNEY

APP, CLI, LIB = "app/src/holdfast", "cli/holdfast_cli", "lib/holdfast_ops"
#: Maps path patterns to the proof groups that they affect. A pattern is a file or a directory, and `*` also matches
#: slashes. A file affects the groups of every row that it matches.
AREAS = {
    "*.md docs mkdocs.yml LICENSE .* app/tests/unit tests/policy tests/lint": "",
    (
        "app/src app/Dockerfile app/requirements* app/pyproject.toml app/.*ignore app/tests/integration "
        "app/tests/simulation"
    ): "service",
    "roles playbooks runbooks plugins inventories cli lib bin tests .github docs/examples": "tooling",
    "client": "client distance tokens",
    f"client {APP}/server/waiters.py {APP}/nodes/lua/cp_hint.lua": "locks",
    (
        "app/compose* app/.env.example bin/quickstart molecule/quick_try molecule/reachability molecule/zone_loss "
        "roles/firewall"
    ): "zone_loss",
    (f"{APP}/*.lua {APP}/keys.py {APP}/kinds.py {APP}/versions.py"): (
        "upgrade upgrade_pip upgrade_armed journey switch restore_region"
    ),
    f"{APP}/agent {APP}/region roles/witness runbooks/tasks runbooks/_drill_*": "auto_drills auto_quiet",
    (
        f"{APP}/region roles/region roles/dns_failover runbooks/dr_* runbooks/_drill_* runbooks/open_region.yml"
    ): "failover second_faults switchover",
    (
        f"{APP}/probe {APP}/evidence roles/drill roles/evidence plugins/callback {LIB}/runbook *drill*.py"
    ): "failover distance",
    (
        f"{APP}/backup roles/backup roles/restore* runbooks/restore_* playbooks/backup.yml"
    ): "backup restore_node restore_region",
    (
        f"{APP}/compare {APP}/repair {APP}/slow roles/slow runbooks/heal_data.yml runbooks/find_slow.yml "
        "runbooks/open_region.yml"
    ): "repair",
    (
        f"{APP}/health {APP}/telemetry roles/monitoring roles/exporters playbooks/health.yml"
    ): "monitoring node_faults other_faults",
    f"{APP}/server {CLI}/deploy/tokens.py playbooks/tokens.yml roles/app": "tokens",
    f"{APP}/health roles/network": "links",
    (
        f"{CLI}/deploy {LIB}/inventory {LIB}/vault {LIB}/checkout.py playbooks roles/baseline roles/docker_engine"
    ): "install team",
    f"{CLI}/lab {LIB}/lab {LIB}/topology.py {LIB}/filters.py lib/bootstrap.py plugins": "newest",
    (
        f"{LIB}/rollout roles/_common roles/app roles/versions runbooks/deploy.yml runbooks/roll_back.yml"
    ): "versions upgrade_pip",
    (
        f"{APP}/agent {APP}/region {LIB}/rollout {CLI}/deploy/kit* roles/app roles/edge roles/versions roles/witness"
    ): "journey",
    "*/data_format* runbooks/switch_format.yml": "switch",
    "roles/edge": "edge distance",
    (
        f"{LIB}/changes roles/safeguards roles/firewall playbooks/tasks playbooks/hosts.yml playbooks/zones.yml "
        "roles/inspection playbooks/_deployed_hosts.yml playbooks/_result.yml *_lock.*"
    ): "mistakes",
    " ".join(f"{top}/{role}" for role in ROLE_SCENARIOS for top in ("roles", "molecule"))
    + " molecule/shared molecule/tests/roles molecule/tests/conftest.py .config/molecule *role_host.py": "roles",
    f"{APP}/*tfstate* docs/tfstate.md runbooks/restore_key.yml": "tfstate",
    f"{APP}/probe {LIB}/drill roles/drill roles/network runbooks/zone_drill.yml": "three_sites",
    f"{LIB}/checklist.py roles/logs roles/verify docs/checklist.md docs/exercises.md": "checklist",
    f"{LIB}/region {LIB}/drill roles/_common": "failover second_faults switchover",
    f"{APP}/repair/membership.py {LIB}/region/membership.py": "install replace_host",
    f"roles/redis_node {LIB}/redis_nodes.py {APP}/nodes": "failover switchover auto_drills install",
    "roles/edge/tasks roles/app/tasks roles/firewall": "failover",
    f"{APP}/cp {APP}/ap {APP}/server": "client zone_loss journey",
    f"{APP}/probe/canary.py roles/drill/tasks/judge.yml roles/images": "versions",
    "app/benchmarks docs/settings.md": "service",
    f"{LIB}/receivers.py": "monitoring",
    f"{LIB}/derived": "install cloud monitoring rotate_certificates",
    f"{LIB}/restore": "restore_node restore_region journey",
    f"{LIB}/hosts": "team cloud update_hosts replace_host",
    (
        f"{LIB}/runbook {LIB}/drill roles/drill roles/monitoring/*silence* runbooks/dr_* runbooks/_drill_* "
        "runbooks/tasks"
    ): "aborted_drills",
    f"{APP}/repair {APP}/nodes/trust.py {APP}/nodes/lua/verify_* {APP}/cp/damage.py": "bad_disk",
    f"{APP}/nodes/joins.py {APP}/nodes/voting.py {APP}/repair/heal.py runbooks/replace_host.yml": "old_host",
    "roles/acme": "acme",
    f"roles/pki {LIB}/pki runbooks/rotate_certificates.yml": "rotate_certificates year journey",
    f"roles/rotation runbooks/rotate_secrets.yml {LIB}/vault": "journey",
    (
        f"{LIB}/redis_nodes.py {LIB}/results.py roles/redis_node roles/_common/library/redis_node_facts.py"
    ): "node_faults restore_node",
    "roles/membership roles/leftovers runbooks/change_zones.yml runbooks/replace_host.yml": (
        "install replace_host journey"
    ),
    f"{LIB}/topology.py roles/network roles/firewall": "cloud",
    f"roles/recovery roles/_common/module_utils runbooks/recover.yml {CLI}/deploy/kit*": "journey",
    f"{LIB}/rollout roles/upkeep roles/images roles/registry {CLI}/deploy/upkeep.py": "upkeep",
    "roles/upkeep roles/docker_engine": "reboots",
    "roles/upkeep runbooks/update_hosts.yml plugins/strategy plugins/ansible_patches": "update_hosts",
    "docs/alerts roles/audit roles/logs roles/verify roles/images roles/registry roles/dns_failover": "serving",
}
#: The last pass of each group. See due.py.
PASSES = ".config/passed-proofs.json"
#: See figures.py.
FIGURES, FIGURES_PAGE = ".config/figures.json", "docs/measured.md"
#: The proofs write these files, which therefore do not count as changes.
WRITTEN = (PASSES, FIGURES, FIGURES_PAGE)
#: What users install. The journey must have passed on exactly this.
PRODUCT = (
    "ansible.cfg pyproject.toml requirements* app/src app/Dockerfile app/requirements* client/src cli lib playbooks "
    "plugins roles runbooks"
)
TESTS = re.compile(r"(app/|molecule/)?tests/")


def matches(file: str, pattern: str) -> bool:
    return fnmatchcase(file, pattern) or fnmatchcase(file, f"{pattern}/*")


@functools.cache
def _imported_helpers(file: Path) -> list[Path]:
    modules = []
    for module, names in re.findall(
        r"^from ((?:app\.)?tests[\w.]*) import (\([^)]*|.*)", file.read_text(), re.MULTILINE
    ):
        modules += [module, f"{module}.__init__", *(f"{module}.{name}" for name in re.findall(r"\w+", names))]
    return [path for module in modules if (path := paths.ROOT / f"{module.replace('.', '/')}.py").exists()]


@functools.cache
def _named_scripts(file: Path) -> list[Path]:
    """Where the scripts that a test or helper names may be: beside it, or among the lab's."""
    names = re.findall(r"""(\w+\.(?:py|sh))["']""", file.read_text())
    return [folder / "scripts" / name for folder in (file.parent, paths.ROOT / "tests/support/lab") for name in names]


@functools.cache
def _test_files(group: str) -> frozenset[str]:
    """The files that the group's commands name, their conftest.py files, and the helpers and scripts that those use."""
    named = [paths.ROOT / word for command in GROUPS[group].commands for word in command if TESTS.match(word)]
    pending = [file for path in named for file in (path, *path.rglob("*"))]
    pending += [
        parent / "conftest.py" for path in named for parent in path.parents if parent.is_relative_to(paths.ROOT)
    ]
    found: set[Path] = set()
    while pending:
        if (file := pending.pop()) not in found and file.is_file():
            found.add(file)
            pending += _imported_helpers(file) + _named_scripts(file) if file.suffix == ".py" else []
    return frozenset(str(file.relative_to(paths.ROOT)) for file in found)


@functools.cache
def groups_of(file: str) -> frozenset[str]:
    rows = [groups for patterns, groups in AREAS.items() if any(matches(file, pattern) for pattern in patterns.split())]
    rows += [group for group in GROUPS if file in _test_files(group)]
    return frozenset(" ".join(rows).split() if rows else GROUPS)


def groups(files: Iterable[str]) -> list[str]:
    selected = {group for file in files for group in groups_of(file)}
    return [group for group in GROUPS if group in selected]


def _listed(root: Path, *arguments: str) -> list[str]:
    if (output := git(root, *arguments, "-z")) is None:
        raise Problem(
            f"git {' '.join(arguments)} failed in {root}",
            "run the proofs in a clone of the repository that you own",
            code=2,
        )
    return output.split("\0")[:-1]


def changed_files(base: str, root: Path = paths.ROOT) -> list[str]:
    """What differs from the commit at which HEAD branched off `base`, including uncommitted and untracked files."""
    candidates = [base] if base else ["origin/main", "main"]
    if not (fork := next(filter(None, (git(root, "merge-base", "--", name, "HEAD") for name in candidates)), None)):
        raise Problem(
            f"{candidates[-1]!r} is not a commit that shares history with HEAD",
            "name a branch or commit after --changed",
            code=2,
        )
    return _listed(root, "diff", "--name-only", "--no-renames", fork.strip()) + _listed(
        root, "ls-files", "--others", "--exclude-standard"
    )


def _may_affect(file: str, group: str) -> bool:
    """AREAS is only a guess, so rule out no more than other groups' test modules and pages that no test of this one
    follows.
    """
    own_group_only = file.endswith(".md") or (TESTS.match(file) and Path(file).name.startswith("test_"))
    return file not in WRITTEN and (not own_group_only or group in groups_of(file))


def _is_product(file: str) -> bool:
    internal = file.endswith(".md") or matches(file, f"{CLI}/dev")
    return not internal and any(matches(file, pattern) for pattern in PRODUCT.split())


def product(root: Path = paths.ROOT) -> str:
    """A hash of the files that users install."""
    return _digest([], root, _is_product)


def fingerprint(group: str, root: Path = paths.ROOT) -> str:
    """A hash of the group's commands and of every file that could change its result."""
    return _digest(GROUPS[group].commands, root, lambda file: _may_affect(file, group))


def watched(group: str, root: Path = paths.ROOT) -> str:
    """A hash of the group's commands and of the files that select it. The journey also watches the whole product."""
    return _digest(
        GROUPS[group].commands, root, lambda file: group in groups_of(file) or (group == JOURNEY and _is_product(file))
    )


def _digest(commands: list[list[str]], root: Path, counts: Callable[[str], bool]) -> str:
    relative = [[word.removeprefix(str(paths.ROOT)) for word in command] for command in commands]
    digest = hashlib.sha256(repr(relative).encode())
    for file in sorted(_listed(root, "ls-files", "--cached", "--others", "--exclude-standard")):
        if counts(file) and (root / file).is_file():
            digest.update(os.fsencode(file) + hashlib.sha256((root / file).read_bytes()).digest())
    return digest.hexdigest()
