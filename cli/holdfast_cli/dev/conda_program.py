"""Fetches a self-contained program from conda-forge. Arguments: the package's specification, and the file to create.

Run it with .venv's Python, which has py-rattler.
"""

import asyncio
import sys
import tempfile
from pathlib import Path

import rattler


async def fetch(specification: str, program: Path) -> None:
    program.parent.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=program.parent) as scratch:
        cache, prefix = Path(scratch, "cache"), Path(scratch, "prefix")
        gateway, machine = rattler.Gateway(cache_dir=cache), rattler.VirtualPackage.detect()
        packages = await rattler.solve(["conda-forge"], [specification], gateway, virtual_packages=machine)
        await rattler.install(packages, prefix, cache_dir=cache, show_progress=False)
        (prefix / "bin" / program.name).rename(program)


if __name__ == "__main__":
    asyncio.run(fetch(sys.argv[1], Path(sys.argv[2])))
