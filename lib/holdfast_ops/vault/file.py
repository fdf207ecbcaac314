"""A vault file: encrypted as a whole, plain, or plain with `!vault` values.

It is written with the password and ID that opened it.
"""

import json
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

import yaml

from ..errors import Problem
from ..files import write_atomically
from .keys import Key, decrypt, for_new_vault

STRING, NULL = "tag:yaml.org,2002:str", "tag:yaml.org,2002:null"


class Vault:
    """A decrypted vault file.

    A missing file counts as an empty vault. If `data` is given, it is read instead of the file, for example to open an
    earlier version.
    """

    def __init__(self, path: Path, keys: Sequence[Key], data: bytes | None = None) -> None:
        self.path, self._keys = path.resolve(), keys
        self._stored = self._read() if data is None else data
        self.encrypted = self._stored.startswith(b"$ANSIBLE_VAULT")
        self._key: Key | None
        plaintext, self._key = decrypt(self._stored, keys, str(path)) if self.encrypted else (self._stored, None)
        try:
            self.text = plaintext.decode("utf-8-sig")
        except UnicodeDecodeError:
            raise Problem(f"{path} is not valid UTF-8", "save it as UTF-8") from None

    def key(self) -> Key:
        """The key that opened the file or its `!vault` values. Only a vault with nothing encrypted gets a new one."""
        if self._key:
            return self._key
        used = [self._decrypt(node)[1] for node in _encrypted_values(self._parse(self.text))]
        if len({key.password for key in used}) > 1:
            raise Problem(
                f"the values in {self.path} use different vault passwords",
                "encrypt them all with this inventory's password",
            )
        return used[0] if used else for_new_vault(self._keys)

    def names(self) -> set[str]:
        root = self._parse(self.text)
        return {str(name.value) for name, _ in root.value} if root else set()

    def normalized(self, secrets: Collection[str] = ()) -> str:
        """Return the text with `!vault` values decrypted, in a form that lines can be appended to.

        For the variables named in `secrets`, numeric values are quoted, and variables without a value are dropped.
        """
        text = self.text.replace("\r\n", "\n")
        if root := self._parse(text):
            for start, end, new in sorted(set(self._replacements(root, secrets)), reverse=True):
                text = text[:start] + new + ("\n" if text[start:end].endswith("\n") else "") + text[end:]
            # Reformat the YAML if appending lines would make it invalid.
            if root.flow_style or root.start_mark.column or text.rstrip().endswith("\n..."):
                values = {
                    name: value
                    for name, value in yaml.safe_load(text).items()
                    if name not in secrets or value is not None
                }
                text = yaml.safe_dump(values, sort_keys=False)
        return text if text.endswith("\n") or not text else text + "\n"

    def write(self, text: str, keep_plain: bool = False) -> None:
        """Replace the file atomically. A plain file becomes encrypted unless `keep_plain`."""
        key = self._key if keep_plain else self.key()
        data = key.encrypt(text.encode()) if key else text.encode()
        if self._read() != self._stored:
            raise Problem(f"another program changed {self.path} after it was read", "run the command again")
        try:
            self.path.parent.mkdir(parents=True, exist_ok=True)
            write_atomically(
                self.path, data, self.path.stat().st_mode & 0o777 if self.encrypted or keep_plain else 0o600
            )
        except OSError as error:
            raise Problem(
                f"cannot write {self.path}: {error.strerror}", "fix that, then run the command again"
            ) from None
        self.text, self.encrypted, self._stored, self._key = text, bool(key), data, key

    def _read(self) -> bytes:
        try:
            return self.path.read_bytes()
        except FileNotFoundError:
            return b""
        except OSError as error:
            raise Problem(f"cannot read {self.path}: {error.strerror}", "check the path and its permissions") from None

    def _parse(self, text: str) -> yaml.MappingNode | None:
        try:
            root = yaml.compose(text, yaml.SafeLoader)
        except yaml.YAMLError as error:  # PyYAML's message would quote the line, which may contain a secret
            mark = getattr(error, "problem_mark", None)
            where = f" on line {mark.line + 1}" if mark else ""
            raise Problem(
                f"{self.path} has invalid YAML{where}", "correct it, with ansible-vault edit if it is encrypted"
            ) from None
        if root is None or root.tag == NULL:
            return None
        if not isinstance(root, yaml.MappingNode):
            raise Problem(
                f"{self.path} is not a mapping of variables",
                "write each as `name: value`, with a space after the colon",
            )
        return root

    def _decrypt(self, node: yaml.Node) -> tuple[bytes, Key]:
        return decrypt(node.value.encode(), self._keys, f"the value on line {node.start_mark.line + 1} of {self.path}")

    def _replacements(self, root: yaml.MappingNode, secrets: Collection[str]) -> Iterator[tuple[int, int, str]]:
        """Yield the edits for `normalized`, as (start, end, replacement)."""
        for node in _encrypted_values(root):
            yield (
                node.start_mark.index,
                node.end_mark.index,
                json.dumps(self._decrypt(node)[0].decode(errors="surrogateescape")),
            )
        for name, value in root.value:
            if name.value not in secrets or not isinstance(value, yaml.ScalarNode) or value.tag in ("!vault", STRING):
                continue
            if value.tag == NULL:
                yield name.start_mark.index, value.end_mark.index, f"{name.value}: null" if root.flow_style else ""
            elif str(yaml.safe_load(value.value)) == value.value:
                yield value.start_mark.index, value.end_mark.index, json.dumps(value.value)
            else:
                setting = f"{self.path} sets {name.value} on line {name.start_mark.line + 1}"
                raise Problem(
                    f"{setting} to a value that YAML would change by parsing it as a number, date or boolean",
                    "put it in quotes",
                )


def _encrypted_values(node: yaml.Node | None) -> Iterator[yaml.Node]:
    if isinstance(node, yaml.CollectionNode):
        for child in node.value:
            yield from _encrypted_values(child[1] if isinstance(node, yaml.MappingNode) else child)
    elif node and node.tag == "!vault":
        yield node
