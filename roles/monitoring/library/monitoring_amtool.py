"""An Ansible module that checks receivers and message templates with amtool, and shows its errors without secrets.

Does nothing where amtool is not installed.
"""

import json
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.monitoring_receivers import Receiver, integrations, leaves, redact

ARGUMENT_SPEC = {
    # The receivers, as JSON. Of a list, Ansible would mask every word in the result.
    "receivers": {"type": "str", "required": True, "no_log": True},
    # File name -> text of the template files in the order of loading, as JSON.
    "templates": {"type": "str", "required": True, "no_log": True},
}

LABELS = {"alertname": "NodeDown", "severity": "warning", "region": "east", "instance": "a1"}
ANNOTATIONS = {
    "summary": "A node is down.",
    "notice": "None.",
    "first": "holdfast health",
    "runbook_url": "https://monitor/alerts.html",
}
#: The sample notification that templates are test-rendered with.
SAMPLE = {
    "status": "firing",
    "alerts": [{"status": "firing", "labels": LABELS, "annotations": ANNOTATIONS}],
    "groupLabels": {"region": "east"},
    "commonLabels": LABELS,
    "commonAnnotations": ANNOTATIONS,
}


class Amtool:
    """Runs amtool's checks. Each returns amtool's error message, or "" on success.

    Input is passed in files, because other users can read a command line.
    """

    def __init__(self, directory: Path, templates: dict[str, str]) -> None:
        self.directory = directory
        (directory / "templates").mkdir()
        (directory / "sample.json").write_text(json.dumps(SAMPLE))
        self.globs = [f"--template.glob=templates/{name}" for name in templates]
        for name, text in templates.items():
            (directory / "templates" / name).write_text(text, encoding="utf-8")

    def check(self, receiver: Receiver) -> str:
        config = {"route": {"receiver": receiver["name"]}, "receivers": [receiver]}
        (self.directory / "config.yml").write_text(json.dumps(config, ensure_ascii=False), encoding="utf-8")
        return self._run("check-config", "config.yml")

    def render(self, text: str) -> str:
        (self.directory / "field").write_text(text, encoding="utf-8")
        field = ["--template.glob=field", '--template.text={{ template "field" . }}']
        return self._run("template", "render", "--template.data=sample.json", *self.globs, *field)

    def _run(self, *arguments: str) -> str:
        done = subprocess.run(
            ["amtool", *arguments], cwd=self.directory, capture_output=True, encoding="utf-8", errors="replace"
        )
        if done.returncode == 0:
            return ""
        error = done.stdout.partition("FAILED:")[2] or done.stderr.removeprefix("amtool: error:")
        # Drop the line numbers, which refer to the temporary file.
        return " ".join(re.sub(r"\bline \d+: ", "", error).split()) or f"exit code {done.returncode}"


def errors(amtool: Amtool, receivers: list[Receiver]) -> Iterator[str]:
    if error := amtool.render("text"):
        yield f"amtool rejects a file of monitoring_template_files: {error}."
        return
    for receiver in receivers:
        owner = (
            "monitoring_heartbeat_url"
            if receiver["name"] == "heartbeat"
            else f"receiver {receiver['name']} of monitoring_receivers"
        )
        for kind, index, config in integrations(receiver):
            found = {f"{kind}[{index}]": amtool.check({"name": receiver["name"], kind: [config]})}
            # Render each template too: check-config ignores them, and Alertmanager drops an alert whose template fails.
            found |= {
                path: amtool.render(text) for path, text in leaves(config, f"{kind}[{index}]") if "{{" in str(text)
            }
            yield from (
                f"amtool rejects {owner}, {path}: {redact(error, receiver)}." for path, error in found.items() if error
            )


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    if shutil.which("amtool"):
        with tempfile.TemporaryDirectory() as directory:
            amtool = Amtool(Path(directory), json.loads(module.params["templates"]))
            found = list(errors(amtool, json.loads(module.params["receivers"])))
        if found:
            module.fail_json(
                msg=" ".join([*found, "Correct the inventory (docs/monitoring.md has examples), then run this again."])
            )
    module.exit_json(changed=False, checked=bool(shutil.which("amtool")))


if __name__ == "__main__":
    main()
