"""Parsing and formatting of an entry's stored kind: value or tombstone, with an optional expiry time and lineage."""

import pytest

from holdfast import kinds
from holdfast.kinds import Kind

OLD, NEW, TAG = (f"00000001.{counter:016x}.{0:028x}" for counter in (1, 2, 3))


@pytest.mark.parametrize(
    ("stored", "kind", "version"),
    [
        ("v", Kind("v"), TAG),
        ("d", Kind("d"), TAG),
        ("v e=1767225600000", Kind("v", 1767225600000), TAG),
        (f"v e=5 l={NEW},{OLD}+", Kind("v", 5, (NEW, f"{OLD}+")), NEW),
        ("d l=+", Kind("d", None, ("+",)), TAG),
    ],
)
def test_the_stored_form_round_trips(stored, kind, version):
    assert kinds.parse(stored) == kinds.parse(stored.encode()) == kind
    assert str(kind) == stored
    assert kind.version(TAG) == version
    for form in (stored, stored.encode()):
        assert (kinds.is_value(form), kinds.is_tombstone(form)) == (kind.letter == "v", kind.letter == "d")


@pytest.mark.parametrize("stored", ["", "x", "v ", "v e=", "v e=soon", "v l=", "v x=1", b"\xff"])
def test_a_malformed_kind_is_rejected(stored):
    with pytest.raises(ValueError):  # noqa: PT011
        kinds.parse(stored)


def test_a_value_expires_at_its_deadline():
    assert [Kind("v", 5).expired(now) for now in (4, 5)] == [False, True]
    assert not Kind("v").expired(2**62)
