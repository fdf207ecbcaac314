"""The active region loses power, the standby takes over by itself, and the service fails back."""

from tests.support import ROOT
from tests.support.lab.background_load import assert_no_write_lost
from tests.support.lab.clients import wait_until_ready
from tests.support.lab.journey import assert_data_intact
from tests.support.lab.measured import hosts_first
from tests.support.lab.own_servers import SERVERS, start_all_hosts
from tests.support.lab.regions import region_status
from tests.support.waiting import wait_on_lab

#: All hosts may share two cores, so at higher rates the drill would measure CPU saturation.
DRILL = {"drill": True, "drill_writes_per_second": 20, "drill_reads_per_second": 5}
RTO_SECONDS, LOSS_WINDOW_SECONDS = 30, 5


def test_the_standby_takes_over_after_a_power_loss(user, load_with_outage):
    power_off = f"sh {ROOT}/cli/holdfast_cli/lab/power-off.sh"
    user.set_variables(
        "drills", drills_allowed=True, drill_power_off_command=power_off, drill_power_on_command="docker start"
    )
    user.wait_until_armed()
    with hosts_first():
        print(user.runbook("dr_failover", to="west", fault="power", by="agents", **DRILL))
    record = user.last_record("dr_failover")
    assert 0 < record["rto_seconds"] < RTO_SECONDS
    assert record["loss_window_seconds"] < LOSS_WINDOW_SECONDS
    assert region_status(user, "lab-dr1")["serving_epoch"]


def test_the_service_fails_back_and_replays_unreplicated_writes(user, load_with_outage):
    start_all_hosts()
    wait_on_lab(
        "east has booted",
        lambda: all(user.host(name).run("docker exec app_cp_1 holdfast region status").rc == 0 for name in SERVERS),
        180,
    )
    with hosts_first():
        print(user.runbook("dr_failback", to="east", replay="safe", **DRILL))
    assert user.last_record("dr_failback")["lost_acked_total"] == 0


def test_the_first_region_serves_all_data_and_is_armed_again(user, load):
    wait_until_ready(user)
    assert_no_write_lost(user)
    assert_data_intact(user, "before", sessions=False)
    user.arms()
