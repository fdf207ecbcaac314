"""What stands in an inventory's vault file, whoever wrote it: a playbook, a person with an editor, `ansible-vault encrypt_string`."""

from __future__ import annotations

DOCUMENTATION = """
name: vault_text
short_description: Reads a vault file so that it can be written again with more in it
description:
  - Returns the file's YAML text in the clear, comments included. The file may be encrypted, plain, or plain with single values encrypted
    (C(!vault)), whose text is put in their place. It is empty where there is no file.
  - Secrets that YAML takes for numbers are put in quotes; secrets without a value are left out.
options:
  _terms:
    description: The file's path.
    required: true
  secrets:
    description: The variables that hold a secret's text.
    type: list
    elements: str
    default: []
  want:
    description: The text, or what is wrong with it (C(faults)), which is empty if nothing is.
    type: str
    default: text
    choices: [text, faults]
author: Holdfast
"""
EXAMPLES = """
held: "{{ lookup('vault_text', vault_file, secrets=names) | from_yaml or {} }}"
"""
RETURN = """
_raw:
  description: YAML text, or the fault.
  type: list
  elements: str
"""

import json
import os
from collections.abc import Iterator
from typing import Any

import yaml
from ansible.errors import AnsibleError
from ansible.parsing.vault import EncryptedString
from ansible.plugins.lookup import LookupBase

TEXT, NOTHING = "tag:yaml.org,2002:str", "tag:yaml.org,2002:null"


class Fault(Exception):
    """The text cannot be taken over as it is; says why, and the cure. Never shows a value."""


def replaced(text: str, secrets: list[str]) -> str:
    """The text with what must be written in another way, so that everybody reads the same out of it."""
    try:
        root = yaml.compose(text, yaml.SafeLoader)
    except yaml.MarkedYAMLError as error:
        line = f" on line {error.problem_mark.line + 1}" if error.problem_mark else ""
        raise Fault(f"has invalid YAML{line}: {error.problem}. Fix it (with ansible-vault edit, if it is encrypted)") from None
    if root is None or root.tag == NOTHING:  # nothing but comments
        return text
    if not isinstance(root, yaml.MappingNode):
        raise Fault("is not a mapping of variables. Write each as `name: value`, with a space after the colon")
    for start, end, new in sorted(set(changes(root, secrets)), reverse=True):
        text = text[:start] + new + ("\n" if text[start:end].endswith("\n") else "") + text[end:]
    if root.flow_style or root.start_mark.column or text.rstrip().endswith("\n..."):  # nothing could be written below it
        held = {name: value for name, value in yaml.safe_load(text).items() if name not in secrets or value is not None}
        text = yaml.safe_dump(held, sort_keys=False)
    return text


def changes(root: yaml.MappingNode, secrets: list[str]) -> Iterator[tuple[int, int, str]]:
    """From, to, and what comes there."""
    for name, value in root.value:
        if name.value not in secrets or not isinstance(value, yaml.ScalarNode) or value.tag in ("!vault", TEXT):
            yield from decrypted(value)
        elif value.tag == NOTHING:
            yield name.start_mark.index, value.end_mark.index, f"{name.value}: null" if root.flow_style else ""
        elif str(yaml.safe_load(value.value)) == value.value:
            yield value.start_mark.index, value.end_mark.index, json.dumps(value.value)
        else:
            raise Fault(
                f"sets {name.value} on line {name.start_mark.line + 1} to a value that YAML would change by parsing it as a number, "
                "date or boolean. Put it in quotes"
            )


def decrypted(node: yaml.Node) -> Iterator[tuple[int, int, str]]:
    """Values that were encrypted alone, in the clear: the file is encrypted as a whole when it is written again."""
    if node.tag == "!vault":
        try:
            plain = str(EncryptedString(ciphertext=node.value))
        except AnsibleError:
            raise Fault(
                f"has a value on line {node.start_mark.line + 1} that uses a different vault password. Re-encrypt it with the current one"
            ) from None
        yield node.start_mark.index, node.end_mark.index, json.dumps(plain)
    elif isinstance(node, yaml.CollectionNode):
        for each in node.value:
            yield from decrypted(each[1] if isinstance(node, yaml.MappingNode) else each)


class LookupModule(LookupBase):
    """Ansible's way to find the lookup."""

    def run(self, terms: list[str], variables: dict[str, Any] | None = None, **options: Any) -> list[str]:
        self.set_options(var_options=variables, direct=options)
        return [self._read(str(path)) for path in terms]

    def _read(self, path: str) -> str:
        if not os.path.isfile(path):
            return ""
        text = self._loader.get_text_file_contents(path).removeprefix("\ufeff").replace("\r\n", "\n")
        wanted = self.get_option("want") == "text"
        try:
            text = replaced(text, self.get_option("secrets"))
        except Fault as fault:
            if wanted:
                raise AnsibleError(f"{path} {fault}.") from None
            return str(fault)
        if not wanted:
            return ""
        return text if text.endswith("\n") or not text else text + "\n"
