"""Command and option names from earlier releases still work, and mean the same as their newer aliases."""

import pytest

from holdfast.cli import arguments_parser


@pytest.mark.parametrize(
    ("command", "plain", "released"),
    [
        ("probe {} probe.jsonl --changed a", "canary", "judge"),
        ("compare --key k {} ap", "--mode", "--face"),
        ("backup extract --directory restored --key k {} ap", "--mode", "--face"),
        ("region fence --epoch 2 --reason planned {} 10", "--wait-for-replicas", "--copies"),
        ("region replay lost.jsonl {} west", "--from-region", "--of"),
        ("health {}", "--combine-hosts", "--of-hosts"),
        ("slow {} --out a1", "--combine-hosts", "--of-hosts"),
    ],
)
def test_an_alias_parses_like_the_released_name(command: str, plain: str, released: str) -> None:
    parse = arguments_parser().parse_args
    assert parse(command.format(plain).split()) == parse(command.format(released).split())
