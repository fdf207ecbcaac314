"""The arguments of `holdfast compare`. Every `holdfast` command imports this module, so keep its imports light."""

from __future__ import annotations

import argparse

EPILOG = """\
Compares the nodes of this region with each other. To compare two regions, use `holdfast region compare`.
exit codes: 0 identical, 2 usage or settings error, 3 a node could not be read, 4 differences found
"""


def add_arguments(compare: argparse.ArgumentParser) -> None:
    compare.epilog, compare.formatter_class = EPILOG, argparse.RawDescriptionHelpFormatter
    compare.add_argument("--json", action="store_true", help="print JSON")
    compare.add_argument("--key", metavar="KEY", help="show a single key on every node (requires --mode)")
    compare.add_argument("--mode", "--face", dest="face", choices=("cp", "ap"), help="keyspace of --key")
    compare.add_argument("--heal", action="store_true", help="copy the newest versions to the nodes that lack them")
