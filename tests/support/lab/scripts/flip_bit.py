"""Flips one bit in the middle of each given file."""

import sys
from pathlib import Path

for path in map(Path, sys.argv[1:]):
    content = bytearray(path.read_bytes())
    if content:
        content[len(content) // 2] ^= 1
        path.write_bytes(content)
