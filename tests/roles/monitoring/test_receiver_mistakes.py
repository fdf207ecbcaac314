"""Preflight names a misconfigured alert receiver and the cause, without showing secrets.

Covers hosts with and without amtool.
"""

import pytest
from holdfast_ops import receivers as check

from tests.support.monitor_host import LOCAL, REQUIRED, ROLE, install
from tests.support.plays import run_play
from tests.support.role_modules import load

amtool = load("monitoring", "monitoring_amtool")
SECRET = "T0-s3cr3t-b9"
URL = f"http://127.0.0.1:9/hook/{SECRET}"
MAIL = {"to": "a@localhost", "from": "b@localhost", "smarthost": "localhost:25"}
PLAY = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.include_role: {name: monitoring, tasks_from: preflight}
"""
#: Host -> (the receiver's integrations in YAML, words expected in the error). No words means that it is valid.
INVENTORY = {
    "go_template": (
        "slack_configs: [{api_url: URL, title: '{{ .CommonLabels.alertname }}'}]",
        ["critical", "title", "!unsafe"],
    ),
    "go_range": (
        "slack_configs: [{api_url: URL, text: '{{ range .Alerts }}x{{ end }}'}]",
        ["critical", "text", "!unsafe"],
    ),
    "undefined": ("webhook_configs: [{url: '{{ vault_missing }}'}]", ["critical", "vault_missing"]),
    "no_port": (
        "email_configs: [{to: a@localhost, from: b@localhost, smarthost: localhost}]",
        ["critical", "smarthost", "host:port"],
    ),
    "typo": ("slack_configs: [{api_url: URL, chanel: x}]", ["critical", "chanel"]),
    "right": (
        (
            "slack_configs: [{api_url: '{{ vault_url }}', title: !unsafe '🔥 {{ .Status }}', text: "
            "'{% raw %}{{ .Status }}{% endraw %}'}]"
        ),
        [],
    ),
}


def test_preflight_names_the_receiver_and_the_cause_without_the_secret(tmp_path):
    path = install(tmp_path)
    (tmp_path / "host_vars").mkdir()
    for host, (integrations, _) in INVENTORY.items():
        (tmp_path / f"host_vars/{host}.yml").write_text(
            f"monitoring_receivers:\n  - name: critical\n    {integrations.replace('URL', repr(URL))}\n"
        )
    variables = LOCAL | REQUIRED | {"vault_url": URL}
    done = run_play(tmp_path, PLAY, "--check", "-v", hosts=dict.fromkeys(INVENTORY), variables=variables, PATH=path)
    output = done.stdout + done.stderr
    assert SECRET not in output
    for host, (_, named) in INVENTORY.items():
        refusal = "".join(line for line in output.splitlines() if line.startswith(f"fatal: [{host}]"))
        assert bool(refusal) == bool(named) and all(word in refusal for word in named), output


@pytest.mark.parametrize(
    ("integrations", "named"),
    [
        ({"email_configs": [{"to": "a@localhost", "from": "b@localhost"}]}, "smarthost"),
        ({"email_configs": [MAIL | {"smarthost": "smtp://localhost:25"}]}, "smarthost"),
        (
            {"email_configs": [MAIL | {"headers": {"Subject": '{{- template "team.title" . }}'}}]},
            "monitoring_template_files",
        ),
        ({"slack_configs": [{"channel": "#ops"}]}, "api_url"),
        ({"slack_configs": {"api_url": URL}}, "slack_configs"),
        ({"slack_config": [{"api_url": URL}]}, "slack_configs"),
        ({"pagerduty_configs": [{"routing_key": ""}]}, "routing_key"),
        ({"webhook_configs": [{"url": URL}, {"url": f"localhost/{SECRET}"}]}, "webhook_configs[1]"),
    ],
)
def test_common_mistakes_are_found_without_amtool(integrations, named):
    [mistake] = check.mistakes([{"name": "warning", **integrations}], "", {})
    assert "warning" in mistake and named in mistake and SECRET not in mistake


@pytest.mark.parametrize(
    ("receivers", "heartbeat"),
    [
        ([{"name": "pager"}], ""),
        ([{"name": "warning"}] * 2, ""),
        ([{}], ""),
        ({"name": "warning"}, ""),
        (None, ""),
        ([], SECRET),
    ],
)
def test_receivers_with_an_invalid_name_or_structure_are_refused(receivers, heartbeat):
    [mistake] = check.mistakes(receivers, heartbeat, {})
    assert SECRET not in mistake


@pytest.mark.parametrize(
    "paths", ["team.tmpl", ["missing.tmpl"], ["*.tmpl"], ["team.tmpl", "./team.tmpl"], ["holdfast.tmpl"]]
)
def test_template_files_that_cannot_be_used_are_refused(tmp_path, paths):
    for name in ("team.tmpl", "holdfast.tmpl"):
        (tmp_path / name).write_text("text")
    assert check.read_templates(["team.tmpl"], tmp_path) == {"team.tmpl": "text"}
    with pytest.raises(check.Mistake):
        check.read_templates(paths, tmp_path)


@pytest.fixture
def errors(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", install(tmp_path))
    return lambda receiver, templates: list(amtool.errors(amtool.Amtool(tmp_path, templates), [receiver]))


@pytest.mark.parametrize(
    ("config", "named"),
    [
        ({"api_url": f"{URL}\x01"}, "control character"),
        ({"api_url": f"{SECRET}:x"}, "scheme"),
        ({"api_url": URL, "http_config": {"basic_auth": SECRET}}, "cannot unmarshal"),
        ({"api_url": URL, "title": "{{ .Alerts"}, "title"),
        ({"api_url": URL, "text": "{{ .Labels.alertname }}"}, "Labels"),
        ({"api_url": URL, "text": '{{ template "slack.default.txet" . }}'}, "txet"),
    ],
)
def test_amtool_reports_other_mistakes_without_the_secret(errors, config, named):
    [error] = errors({"name": "critical", "slack_configs": [config]}, {})
    assert "critical" in error and named in error and SECRET[:7].lower() not in error.lower()


def test_a_broken_template_file_is_named(errors):
    [error] = errors({"name": "critical"}, {"team.tmpl": '{{ define "team.title" }}'})
    assert "team.tmpl" in error


def test_receivers_with_only_the_required_fields_pass_amtool(errors):
    """Also renders each default Alertmanager template that Holdfast overrides."""
    values = MAIL | {"chat_id": 1} | dict.fromkeys(["url", "api_url", "webhook_url"], URL)
    receiver = {
        kind: [{name.split("|")[0]: values.get(name, SECRET) for name in names}]
        for kind, names in check.REQUIRED.items()
    }
    receiver["webex_configs"][0]["http_config"] = {"authorization": {"credentials": SECRET}}
    ours = (ROLE / "templates/holdfast.tmpl.j2").read_text().split("{% raw %}")[1].split("{% endraw %}")[0]
    defaults = [name for name in check.DEFINED.findall(ours) if ".default." in name]
    receiver["slack_configs"][0]["text"] = "".join(f'{{{{ template "{name}" . }}}}' for name in defaults)
    receiver["name"] = "critical"
    assert list(check.mistakes([receiver], "", {})) == []
    assert errors(receiver, {"holdfast.tmpl": ours + '{{ define "holdfast.pages" }}x{{ end }}'}) == []
