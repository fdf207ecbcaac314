from collections.abc import Callable
from pathlib import Path

import pytest

from tests.policy.rules import write


@pytest.fixture
def tree(tmp_path: Path) -> Callable[[dict[str, str]], Path]:
    return lambda files: write(tmp_path, files)
