"""The Diagnosis section of an alert page runs no playbook or runbook that changes the deployment."""

import re

from tests.policy.rules import Break, rule_tests

#: Commands that change nothing. leftovers and find_slow make changes only when given remove, out= or back=.
READ_ONLY = re.compile(r" --check\b|^holdfast-deploy (health|leftovers|run find_slow) (?!.*(remove|out=|back=))")


def diagnosis_deploys_nothing(root):
    return [
        f"{page.name}: {command}"
        for page in root.glob("docs/alerts/*.md")
        for command in re.findall(
            r"holdfast-deploy [^`\n]*", page.read_text().partition("## Diagnosis")[2].partition("## Mitigation")[0]
        )
        if not READ_ONLY.search(command)
    ]


PAGE = "docs/alerts/A.md"
GOOD = {
    PAGE: (
        "## Diagnosis\n$ holdfast-deploy site --check\n`holdfast-deploy run find_slow -i x`\n## Mitigation\n"
        "$ holdfast-deploy site\n"
    )
}
BREAKS: list[Break] = [
    (diagnosis_deploys_nothing, PAGE, " --check", ""),
    (diagnosis_deploys_nothing, PAGE, "-i x", "-e out=a1"),
]
test_project, test_good_tree, test_control = rule_tests([diagnosis_deploys_nothing], GOOD, BREAKS)
