"""The plan that runbooks/change_zones.yml derives from a change to the inventory's zones."""

import pytest
from ansible.errors import AnsibleError
from holdfast_ops import topology
from holdfast_ops.region.membership import membership_plan

PLACE_NODES = topology.place_nodes
FOUR_AND_FIVE = ["db_g4", "db_g5"]


def address(zone: str) -> str:
    return f"192.0.2.{ord(zone)}"


def regions(east: str, west: str = "w", **numbers: int) -> dict:
    def hosts(zones: str) -> dict:
        return {
            z: {"ansible_host": address(z), "zone": z} | ({"node_number": numbers[z]} if z in numbers else {})
            for z in zones
        }

    return PLACE_NODES({name: hosts(zones) for name, zones in (("east", east), ("west", west)) if zones}, "east")


def plan(running: dict, wanted: dict, gone=(), note=None, serving="east", access=None) -> dict:
    """Plan the change to `wanted`, with hosts that report the deployed topology `running`."""
    hosts = {
        edge["host"]: {"region": "", "nodes": {}, "note": {}, "serving": []}
        for one in wanted.values()
        for edge in one["edges"]
    }
    for name, region in running.items():
        places = {node["name"]: f"{node['address']}:{node['port']}" for node in region["nodes"]}
        for host in {edge["host"] for edge in region["edges"]} & set(hosts):
            hosts[host] = {
                "region": name,
                "nodes": places,
                "note": note or {},
                "serving": [{"epoch": 1, "region": serving}],
            }
            hosts[host]["access"] = (access or {}).get(name, {})
    return membership_plan(hosts, wanted, list(gone))


def test_adding_two_zones_adds_two_nodes():
    result = plan(regions("abc"), regions("abcde"))
    assert (result["note"]["changing"], result["leaving"], result["asked"]) == (FOUR_AND_FIVE, [], "a")
    assert result["during"] == result["after"] == regions("abcde")
    assert plan(regions("abc"), regions("abcde"), serving="west")["asked"] == "w"


def test_departing_hosts_are_identified_by_address_and_get_no_traffic():
    result = plan(regions("abcde"), regions("abc"))
    assert (result["leaving"], result["leaving_hosts"]) == (FOUR_AND_FIVE, {address("d"): "a", address("e"): "a"})
    assert result["during"]["west"] == regions("abcde")["west"], (
        "replicas on a remaining host must keep running during the change"
    )
    assert result["during"]["east"]["edges"] == regions("abc")["east"]["edges"]


def test_departing_hosts_behind_nat_are_known_by_their_public_addresses():
    access = {
        "east": {
            name: {"ssh": f"{name}.example.net", "public_address": f"198.51.100.{name[-1]}"} for name in FOUR_AND_FIVE
        }
    }
    result = plan(regions("abcde"), regions("abc"), gone=["198.51.100.5"], access=access)
    assert (
        result["leaving_hosts"] == {"198.51.100.4": "a"} and result["ssh_hosts"]["198.51.100.4"] == "db_g4.example.net"
    )
    resumed = plan(regions("abc"), regions("abc"), note=result["note"])
    assert resumed["during"] == result["during"], "a resumed run must recover the departing hosts from the saved note"
    placement = {
        zone: {"ansible_host": address(zone), "private_network": "west" if zone == "w" else "east"} for zone in "abcw"
    }
    from_west = topology.Topology({"zones": [*placement]}, placement).nodes(result["during"]["east"]["nodes"], "w")
    assert [node["address"] for node in from_west[3:]] == ["198.51.100.4", "198.51.100.5"]


def test_only_lost_nodes_of_the_active_region_are_abandoned():
    result = plan(regions("abcde", "vwxyz"), regions("abc", "vwx"), gone=[address("d"), address("z")])
    assert (result["without"], result["leaving_hosts"]) == (["db_g4"], {address("e"): "a", address("y"): "v"})
    assert any(line.startswith("db_g4: GIVEN UP") for line in result["lines"])


@pytest.mark.parametrize("running", ["abc", "abcde"])
def test_an_interrupted_change_can_be_resumed_or_reverted_from_either_topology(running):
    note = plan(regions("abc"), regions("abcde"))["note"]
    resumed, reverted = (plan(regions(running), regions(zones), note=note) for zones in ("abcde", "abc"))
    assert resumed["note"] == reverted["note"] == note
    assert (resumed["leaving"], reverted["leaving"], list(reverted["leaving_hosts"])) == (
        [],
        FOUR_AND_FIVE,
        [address("d"), address("e")],
    )


def test_nodes_that_have_left_are_not_waited_for_unless_they_join_again():
    note = plan(regions("abcde"), regions("abc"))["note"] | {"left": FOUR_AND_FIVE}
    resumed, reverted = (plan(regions("abc"), regions(zones), note=note) for zones in ("abc", "abcde"))
    assert resumed["without"] == FOUR_AND_FIVE and "GIVEN UP" not in str(resumed["lines"])
    assert reverted["without"] == reverted["note"]["left"] == []


def test_removing_middle_zones_requires_explicit_node_numbers():
    assert "node_number" in plan(regions("abcde"), regions("ace"))["refusal"]
    assert plan(regions("abcde"), regions("ace", c=3, e=5))["leaving"] == ["db_g2", "db_g4"]
    with pytest.raises(AnsibleError, match="db_g3"):
        regions("ace", c=3)


@pytest.mark.parametrize(
    ("running", "wanted", "gone", "expected"),
    [
        (regions("abc"), regions("abcd"), [], "has 4 nodes"),
        (regions("abc"), regions("abc"), [], "already matches"),
        ({}, regions("abc"), [], "playbooks/site.yml"),
        (regions("abcde", ""), regions("abc"), [], "west was never deployed"),
        (regions("abc", ""), regions("abc", "", a=4, b=5, c=6), [], "No node would stay"),
        (regions("abcde"), regions("abc"), [address("a")], "not a departing host"),
    ],
)
def test_impossible_changes_are_refused(running, wanted, gone, expected):
    assert expected in plan(running, wanted, gone)["refusal"]
