"""The reference of role variables is current."""

import shutil

from holdfast_cli.dev.role_variables import PAGE, generate

from tests.policy.rules import break_tree
from tests.support import ROOT


def test_the_reference_is_current():
    assert (ROOT / PAGE).read_text() == generate(ROOT), "run: python cli/holdfast_cli/dev/role_variables.py"


def test_the_reference_reflects_argument_specs_and_playbook_defaults(tmp_path):
    for file in [*ROOT.glob("roles/*/meta"), *ROOT.glob("roles/*/defaults"), ROOT / "playbooks/group_vars"]:
        shutil.copytree(file, tmp_path / file.relative_to(ROOT))
    break_tree(tmp_path, "roles/edge/meta/argument_specs.yml", "TCP port for CP mode.", "<a|b>")
    (tmp_path / "playbooks/group_vars/zz.yml").write_text("edge_cp_port: 443\nedge_ap_port: '{{ edge_cp_port + 1 }}'\n")
    (tmp_path / "playbooks/play.yml").write_text("# edge_cp_port: 1\n- vars: {edge_maxconn: 1}\n")
    _, main, other, derived, outputs = generate(tmp_path).split("\n## ")
    assert "| `app_log_level` | str | `WARNING` in the group `holdfast`, otherwise `INFO` |" in main
    assert "| `edge_cp_port` | int | `443` | \\<a\\|b> |\n" in other
    assert "`edge_ap_port`" in derived and "`edge_maxconn`" in derived
    assert "| `region_status` | region | `observe` |" in outputs
    assert "`safeguards_wait_seconds`" in other and "safeguards_" not in derived + outputs, "the role is internal"
