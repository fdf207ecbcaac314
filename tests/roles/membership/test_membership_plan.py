"""What an edit of the zones comes to, from the one file to the plan of runbooks/change_zones.yml."""

import runpy

import pytest
from ansible.errors import AnsibleError
from role_modules import load
from runs import ROOT

PLAN = load("membership", "membership_plan", "filter_plugins").membership_plan
TOPOLOGY = runpy.run_path(str(ROOT / "plugins/lookup/topology.py"))
PLACE_NODES = TOPOLOGY["place_nodes"]
FOUR_AND_FIVE = ["db_g4", "db_g5"]


def at(zone: str) -> str:
    return f"192.0.2.{ord(zone)}"


def regions(east: str, west: str = "w", **numbers: int) -> dict:
    def hosts(zones: str) -> dict:
        return {z: {"ansible_host": at(z), "zone": z} | ({"node_number": numbers[z]} if z in numbers else {}) for z in zones}

    return PLACE_NODES({name: hosts(zones) for name, zones in (("east", east), ("west", west)) if zones}, "east")


def plan(running: dict, wanted: dict, gone=(), note=None, serving="east", access=None) -> dict:
    """The hosts of `wanted` say what `running` has given them."""
    hosts = {edge["host"]: {"region": "", "nodes": {}, "note": {}, "serving": []} for one in wanted.values() for edge in one["edges"]}
    for name, region in running.items():
        places = {node["name"]: f"{node['address']}:{node['port']}" for node in region["nodes"]}
        for host in {edge["host"] for edge in region["edges"]} & set(hosts):
            hosts[host] = {"region": name, "nodes": places, "note": note or {}, "serving": [{"epoch": 1, "region": serving}]}
            hosts[host]["access"] = (access or {}).get(name, {})
    return PLAN(hosts, wanted, list(gone))


def test_two_zones_more():
    made = plan(regions("abc"), regions("abcde"))
    assert (made["note"]["changing"], made["leaving"], made["asked"]) == (FOUR_AND_FIVE, [], "a")
    assert made["during"] == made["after"] == regions("abcde")
    assert plan(regions("abc"), regions("abcde"), serving="west")["asked"] == "w"


def test_hosts_that_leave_are_known_by_their_addresses_and_get_no_clients():
    made = plan(regions("abcde"), regions("abc"))
    assert (made["leaving"], made["leaving_hosts"]) == (FOUR_AND_FIVE, {at("d"): "a", at("e"): "a"})
    assert made["during"]["west"] == regions("abcde")["west"], "copies on a host that stays go on until the end"
    assert made["during"]["east"]["edges"] == regions("abc")["east"]["edges"]


def test_departing_hosts_behind_nat_are_known_by_their_public_addresses():
    access = {"east": {name: {"ssh": f"{name}.example.net", "public_address": f"198.51.100.{name[-1]}"} for name in FOUR_AND_FIVE}}
    made = plan(regions("abcde"), regions("abc"), gone=["198.51.100.5"], access=access)
    assert made["leaving_hosts"] == {"198.51.100.4": "a"} and made["ssh_hosts"]["198.51.100.4"] == "db_g4.example.net"
    resumed = plan(regions("abc"), regions("abc"), note=made["note"])
    assert resumed["during"] == made["during"], "the note remembers them after the hosts have forgotten"
    placement = {zone: {"ansible_host": at(zone), "private_network": "west" if zone == "w" else "east"} for zone in "abcw"}
    from_west = TOPOLOGY["Topology"]({"zones": [*placement]}, placement).nodes(made["during"]["east"]["nodes"], "w")
    assert [node["address"] for node in from_west[3:]] == ["198.51.100.4", "198.51.100.5"]


def test_only_nodes_of_the_region_that_serves_are_given_up():
    made = plan(regions("abcde", "vwxyz"), regions("abc", "vwx"), gone=[at("d"), at("z")])
    assert (made["without"], made["leaving_hosts"]) == (["db_g4"], {at("e"): "a", at("y"): "v"})
    assert any(line.startswith("db_g4: GIVEN UP") for line in made["lines"])


@pytest.mark.parametrize("running", ["abc", "abcde"])
def test_a_run_that_was_interrupted_goes_on_or_back_whatever_the_hosts_were_given_by_then(running):
    note = plan(regions("abc"), regions("abcde"))["note"]
    on, back = (plan(regions(running), regions(zones), note=note) for zones in ("abcde", "abc"))
    assert on["note"] == back["note"] == note
    assert (on["leaving"], back["leaving"], list(back["leaving_hosts"])) == ([], FOUR_AND_FIVE, [at("d"), at("e")])


def test_nodes_that_have_left_are_not_waited_for_unless_they_join_again():
    note = plan(regions("abcde"), regions("abc"))["note"] | {"left": FOUR_AND_FIVE}
    on, back = (plan(regions("abc"), regions(zones), note=note) for zones in ("abc", "abcde"))
    assert on["without"] == FOUR_AND_FIVE and "GIVEN UP" not in str(on["lines"])
    assert back["without"] == back["note"]["left"] == []


def test_zones_in_the_middle_leave_where_the_others_keep_their_numbers():
    assert "node_number" in plan(regions("abcde"), regions("ace"))["refusal"]
    assert plan(regions("abcde"), regions("ace", c=3, e=5))["leaving"] == ["db_g2", "db_g4"]
    with pytest.raises(AnsibleError, match="db_g3"):
        regions("ace", c=3)


@pytest.mark.parametrize(
    ("running", "wanted", "gone", "said"),
    [
        (regions("abc"), regions("abcd"), [], "has 4 nodes"),
        (regions("abc"), regions("abc"), [], "already matches"),
        ({}, regions("abc"), [], "playbooks/site.yml"),
        (regions("abcde", ""), regions("abc"), [], "west was never deployed"),
        (regions("abc", ""), regions("abc", "", a=4, b=5, c=6), [], "No node would stay"),
        (regions("abcde"), regions("abc"), [at("a")], "not a departing host"),
    ],
)
def test_what_cannot_be_done_is_refused(running, wanted, gone, said):
    assert said in plan(running, wanted, gone)["refusal"]
