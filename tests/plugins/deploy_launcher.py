"""holdfast-deploy, taking its runbooks from the directory that this file is copied to."""

import sys
from pathlib import Path

from holdfast_cli.deploy import main

main.NAME = __file__
main._file = lambda folder, name: Path(__file__).parent / folder / (name + ".yml")
sys.exit(main.main())
