"""The reference of role variables is current."""

import shutil

from conftest import ROOT, break_tree
from holdfast_cli.dev.role_variables import PAGE, generate


def test_the_reference_is_current():
    assert (ROOT / PAGE).read_text() == generate(ROOT), "run: python cli/holdfast_cli/dev/role_variables.py"


def test_it_follows_the_specs_and_the_playbooks_defaults(tmp_path):
    shutil.copytree(ROOT / "roles/edge", tmp_path / "roles/edge")
    break_tree(tmp_path, "roles/edge/meta/argument_specs.yml", "TCP port for CP mode.", "<a|b>")
    assert "| `edge_cp_port` | int | `5001` | \\<a\\|b> |\n" in generate(tmp_path)
    (tmp_path / "playbooks/group_vars").mkdir(parents=True)
    (tmp_path / "playbooks/group_vars/all.yml").write_text("edge_cp_port: 443\nedge_ap_port: '{{ edge_cp_port + 1 }}'\n")
    page = generate(tmp_path)
    assert "| `edge_cp_port` | int | `443` |" in page and "| `edge_ap_port` | int | derived |" in page
