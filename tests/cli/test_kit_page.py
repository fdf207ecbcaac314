"""The recovery kit after it was printed and retyped."""

import base64
import random
import re
import textwrap

import pytest
from holdfast_cli.deploy.kit_page import parse, render, typos
from holdfast_ops.errors import Problem

NOISE = base64.b64encode(random.Random(1).randbytes(301)).decode()
KIT = {
    "hosts": "a1, b1, c1",
    "vault_password": "words with = and # and a \\ in them, " * 2 + "up to the end\\",
    "repository": "sftp://backup@storage.example.net:2222//srv/backups/of/every/service/holdfast",
    "repository_password": NOISE[:64],
    "ssh_key": "\n".join(["-----BEGIN KEY-----", *textwrap.wrap(NOISE, 70), "-----END KEY-----"]),
    "host_keys": f"ssh-ed25519 {NOISE[:68]} a comment\nssh-rsa {NOISE[100:300]}",
}
CHANGES = {
    "as printed": lambda page: page,
    "unindented": lambda page: re.sub(r"(?m)^ +", "", page),
    "indented": lambda page: textwrap.indent(page, "    "),
    "wrapped at the margin": lambda page: re.sub(r"(.{80})(?=.)", "\\1\n", page),
    "wrapped between words": lambda page: "\n".join(
        textwrap.fill(line, 80, break_long_words=False, break_on_hyphens=False) for line in page.splitlines()
    ),
}


def released(kit: dict[str, str]) -> str:
    """Render the kit in the format of release 0.2.0."""
    return f"# {'a long comment ' * 7}\n\n[kit]\n" + "".join(
        f"{name} = {value}".replace("\n", "\n  ") + "\n" for name, value in kit.items()
    )


@pytest.fixture(scope="module")
def page():
    return render({"name": "prod"} | KIT)


def test_the_kit_fits_80_columns(page):
    assert all(len(line) <= 80 and line == line.rstrip() for line in page.splitlines())


@pytest.mark.parametrize("change", CHANGES)
def test_a_reformatted_kit_parses_the_same(page, change):
    for text in map(CHANGES[change], (page, released(KIT))):
        assert parse(text, "kit.ini") == KIT and typos(text) == []


@pytest.mark.parametrize(
    "password", ["...dots", "two\n\nhosts = lines\n[kit]", "pässwörd " * 30 + "x", "a" + " " * 200 + "b"]
)
def test_unusual_passwords_are_kept(password):
    kit = KIT | {"vault_password": password}
    assert parse(render({"name": "prod"} | kit), "") == parse(released(kit), "") == kit


def test_a_mistyped_or_missing_line_is_found(page):
    lines = page.splitlines()
    first = lines.index("[kit]") + 1
    for at in range(first, lines.index("", first)):
        [found] = typos("\n".join([*lines[:at], lines[at][:-1] + "?", *lines[at + 1 :]]))
        assert found.startswith(f"line {at + 1} ")
        assert typos("\n".join(lines[:at] + lines[at + 1 :]))


def test_a_mistyped_field_name_is_reported_with_its_line():
    with pytest.raises(Problem) as refusal:
        parse(released(KIT).replace("vault_password", "vault_pasword"), "kit.ini")
    assert "vault_password" in refusal.value.cause and "line 5" in refusal.value.fix


def test_a_text_without_a_kit_is_refused():
    with pytest.raises(Problem, match=r"notes\.txt") as refusal:
        parse("Ask Anna for the kit.\n", "notes.txt")
    assert "[kit]" in refusal.value.fix
