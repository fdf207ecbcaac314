"""`holdfast`, except that promoting db_g3 times out."""

from holdfast.cli import main
from holdfast.nodes.poll import RegionNodes

real_move = RegionNodes.move


def move(self, node, run_id, expected, new, *more):
    if (node, new.state) == ("db_g3", "promoted"):
        return "timeout"
    return real_move(self, node, run_id, expected, new, *more)


if __name__ == "__main__":
    RegionNodes.move = move
    raise SystemExit(main())
