"""Which standby regions a drill accepts."""

import pytest
from holdfast_ops.drill.region import drill_region_problems

REPLICA = {"reachable": True, "role": "replica", "link": "up", "region": "east", "lag_seconds": 0.8}
PRIMARY = {"reachable": True, "role": "primary", "state": "member", "region": "east"}
STANDBY = {"status": 503, "json": {"status": "NOT_READY", "reason": "standby"}}
NO_INSTANCE = {"status": 503, "json": {"status": "FAILURE", "error": {"code": "unavailable"}}}
NO_EDGE = {"status": -1}


def problems(third=REPLICA, peer=PRIMARY, health=((STANDBY, STANDBY),), without=(), accepted=0):
    nodes = {"db_g1": REPLICA, "db_g2": REPLICA, "db_g3": third}
    return drill_region_problems(
        {"nodes": nodes, "peers": dict.fromkeys(nodes, peer)}, "east", health, without, accepted
    )


@pytest.mark.parametrize(
    ("fault", "remedy"),
    [
        ({"third": REPLICA | {"lag_seconds": 20}}, {"accepted": 30}),
        ({"third": REPLICA | {"lag_seconds": 40}, "accepted": 30}, {"without": ["db_g3"]}),
        ({"third": REPLICA | {"link": "down"}}, {"accepted": 30}),
        ({"third": {"reachable": False}, "accepted": 30}, {"without": ["db_g3"]}),
        ({"peer": PRIMARY | {"state": "fenced"}}, {"peer": PRIMARY}),
        (
            {"health": [(STANDBY, NO_INSTANCE), (NO_EDGE, NO_EDGE)]},
            {"health": [(NO_EDGE, NO_EDGE), (STANDBY, STANDBY)]},
        ),
    ],
)
def test_an_unfit_standby_is_refused_until_it_is_fixed_or_accepted(fault, remedy):
    assert len(problems(**fault)) == 1
    assert problems(**fault | remedy) == []
