"""Fixtures that several of these test modules use."""

import shutil

import pytest

from tests.support import ROOT


@pytest.fixture
def app(tmp_path):
    root = tmp_path / "My Projects"
    for name in ("bin", "app/compose"):
        shutil.copytree(ROOT / name, root / name)
    for name in (".env.example", "compose.yaml"):
        shutil.copy(ROOT / "app" / name, root / "app")
    return root / "app"
