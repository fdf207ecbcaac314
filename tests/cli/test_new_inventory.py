"""`holdfast-deploy init`: its prompts, its input validation and the inventory that it writes."""

import io
import re
import shutil
import sys

import pytest
import yaml
from holdfast_cli.deploy import given_secrets, init
from holdfast_ops.errors import Problem
from holdfast_ops.inventory import decisions

from tests.support import ROOT
from tests.support.init_arguments import OPTIONS, STANDBY, ZONES, arguments
from tests.support.monitoring_files import run_tool
from tests.support.programs import succeeded

A, B, C = ZONES
NAT = [f"{zone}1,10.0.0.{n},east,{zone},public=192.0.2.{n}" for n, zone in enumerate("abc", 1)]


@pytest.mark.parametrize(
    ("hosts", "given", "expected"),
    [
        ([A, B, "a1.example.net,192.0.2.13,east,c"], {}, "2 hosts have the name a1.example.net"),
        ([A, B, "c1.example.net,192.0.2.11,east,c"], {}, "2 hosts have the address 192.0.2.11"),
        ([A, B, "c1.example.net,192.0.2.13,east,b"], {}, "2 hosts have the zone b"),
        ([A, B, "c1.example.net,192.0.2.300,east,c"], {}, "c1.example.net: '192.0.2.300'"),
        ([A, B, "c1.example.net,127.0.0.1,east,c"], {}, "c1.example.net: 127.0.0.1"),
        ([A, B, ",,east,c"], {}, "zone c has no host"),
        ([A, B, "c1.example.net,192.0.2.13,east"], {}, "'c1.example.net,192.0.2.13,east'"),
        ([A, B, "c_1,192.0.2.13,east,c"], {}, "'c_1'"),
        ([A, B, C, "operations,192.0.2.20"], {}, "operations"),
        ([A, B, "c1.example.net,169.254.0.13,east,c"], {}, "169.254.0.13"),
        ([A, B, "c1.example.net,192.0.2.13,far:east,c"], {}, "'far:east'"),
        ([A, B, C, "d1,192.0.2.21,none,d"], {}, "'none'"),
        (["ops1.example.net,192.0.2.20"], {}, "no host has a zone"),
        ([A, B, C, "ops1,192.0.2.20", "ops2,192.0.2.21"], {}, "operations host"),
        ([A, "d1,192.0.2.21,west,d", "g1,192.0.2.31,north,g"], {}, "there are 3 regions: east, west, north"),
        ([A, B, C, "d1,192.0.2.14,east,d"], {}, "east has 4 zones"),
        ([A, *STANDBY], {}, "west has more zones than east"),
        ([A, B, f"{C},public=c1.example.net"], {}, "'c1.example.net'"),
        ([A, B, f"{C},public=192.0.2.11"], {}, "2 hosts have the address 192.0.2.11"),
        ([A, B, f"{C},private=10.0.0.3"], {}, "private="),
        ([A, B, f"{C},ssh=admin@c1"], {}, "'admin@c1'"),
        ([*NAT, "d1,10.0.0.1,west,d,public=198.51.100.1"], {}, "--between-regions"),
        (
            [*NAT, "d1,10.0.0.1,west,d,public=198.51.100.1"],
            {"between-regions": "private"},
            "2 hosts have the address 10.0.0.1",
        ),
        ([*NAT, "d1,10.0.0.4,west,d"], {"between-regions": "public"}, "d1 has no public address"),
        ([*NAT, "d1,10.0.0.4,west,d,public=198.51.100.1"], {"between-regions": "vpn"}, "'vpn'"),
        (ZONES, {"key": "ssh-ed25519 AAAA"}, "not its path"),
        (ZONES, {"stretched": "100.5"}, "100.5 ms"),
        (ZONES, {"stretched": "-4"}, "'-4'"),
        (ZONES, {"stretched": "80"}, "operations host"),
        (ZONES, {"jump-host": "jump -v"}, "'jump -v'"),
        (ZONES, {"admins": "10.0.0.0/99"}, "'10.0.0.0/99'"),
        (ZONES, {"admins": "any"}, "'any'"),
        (ZONES, {"clients": "10.0.0.0/8,everybody"}, "'everybody'"),
        (ZONES, {"user": "the admin"}, "'the admin'"),
        (ZONES, {"admins": "192.0.2.5/2"}, "192.0.2.5/2"),
        (ZONES, {"clients": "10.1.2.3/8"}, "10.1.2.3/8"),
        (ZONES, {"user": "root@192.0.2.11"}, "root@192.0.2.11"),
        (ZONES, {"key": "~/.ssh/id.ppk"}, "id.ppk"),
        (ZONES, {"key": "{{ 7 * 7 }}"}, "{{ 7 * 7 }}"),
        (ZONES, {"domain": "*.kv.example.net"}, "*.kv.example.net"),
        (ZONES, {"domain": "192.0.2.11"}, "192.0.2.11"),
        (ZONES, {"backups": "s3://bucket/prefix"}, "s3://bucket/prefix"),
        (
            ZONES,
            {"backups": "s3:https://key:sec/ret@s3.example.net/bucket"},
            "'s3:https://key:***@s3.example.net/bucket'",
        ),
        (ZONES, {"backups": "s3:https://s3.example.net/Bucket"}, "Bucket"),
        (ZONES, {"backups": "sftp:backup@192.0.2.9:relative"}, "relative"),
        (ZONES, {"backups": "sftp:backup:hunter2@192.0.2.9:/x"}, "'sftp:backup:***@192.0.2.9:/x'"),
        (ZONES, {"domain": ""}, "--domain"),
        ([], {}, "--host"),
    ],
)
def test_invalid_input_is_refused_with_cause_and_fix(tmp_path, monkeypatch, hosts, given, expected):
    monkeypatch.setattr(sys, "stdin", io.StringIO())
    with pytest.raises(Problem) as refused:
        init.main(arguments(tmp_path / "mine", hosts, **given), "init")
    assert expected in refused.value.cause and refused.value.fix
    assert not (tmp_path / "mine").exists()


@pytest.mark.parametrize(
    ("question", "typed", "expected"),
    [
        (
            "host",
            "IP-10-0-1-5.Example.NET., 10.0.1.5/24, eu-central-1, 1",
            ("ip-10-0-1-5.example.net", "10.0.1.5", "eu-central-1", "1"),
        ),
        ("host", "a1\t192.0.2.11\tGRA11\tUS-ASHBURN-AD-1\r", ("a1", "192.0.2.11", "gra11", "us-ashburn-ad-1")),
        ("host", "ops;192.0.2.20;;", ("ops", "192.0.2.20")),
        ("user", "root", "root"),
        ("user", "1password.ci", "1password.ci"),
        *(("key", typed, "") for typed in ("", "none", "Agent")),
        ("key", "~/.ssh/only-in-the-agent.pub", "~/.ssh/only-in-the-agent.pub"),
        *(("domain", typed, "kv.example.net") for typed in ("KV.example.net.", "https://kv.example.net/")),
        ("domain", "kv.bücher.example", "kv.xn--bcher-kva.example"),
        ("domain", "None", ""),
        ("networks", "192.0.2.5 10.0.0.0/255.0.0.0; 2001:db8::/32,", ["192.0.2.5/32", "10.0.0.0/8", "2001:db8::/32"]),
        ("clients", "ALL", ["any"]),
        ("backups", "s3:s3.eu-central-1.amazonaws.com/bucket/x", "s3:https://s3.eu-central-1.amazonaws.com/bucket/x"),
        ("backups", "u1@store.example.net:/backups", "sftp:u1@store.example.net:/backups"),
        ("backups", "sftp://u1@store.example.net//backups", "sftp://u1@store.example.net//backups"),
    ],
)
def test_common_input_forms_are_normalized(question, typed, expected):
    assert getattr(decisions, question)(typed) == (decisions.Host(*expected) if question == "host" else expected)


@pytest.mark.parametrize("words", [["{{mine}}"], ["mine", "--state-directory={{mine}}"]])
def test_a_directory_name_with_special_characters_is_a_usage_error(tmp_path, monkeypatch, capsys, words):
    monkeypatch.chdir(tmp_path)
    with pytest.raises(SystemExit) as ended:
        init.main(words, "init")
    assert ended.value.code == 2 and "{{mine}}" in capsys.readouterr().err and not list(tmp_path.iterdir())


def test_a_relative_key_path_becomes_absolute(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "key").touch()
    assert decisions.key("key") == decisions.key("key.pub") == str(tmp_path / "key")


def test_repository_url_patterns_match_role_backup():
    forms = yaml.safe_load((ROOT / "roles/backup/vars/main.yml").read_text())["__backup_forms"]
    assert decisions.REPOSITORIES.items() <= forms.items()


@pytest.mark.parametrize("example", [False, True])
def test_folders_of_the_same_name_get_state_directories_of_their_own(tmp_path, monkeypatch, example):
    monkeypatch.setenv("HOME", str(tmp_path))

    def state(parent):
        folder = tmp_path / parent / "production"
        shutil.rmtree(folder, ignore_errors=True)
        assert init.main([*arguments(folder, ZONES, **{"state-directory": ""}), *["--example"] * example], "init") == 0
        written = folder / ("group_vars/all/production.yml" if example else "hosts.yml")
        return re.findall(r'production_state_dir: "\{\{.*HOME.*\}\}/(.*)"', written.read_text())

    assert [state(parent) for parent in ("one", "two", "one")] == [
        [f"holdfast-production{end}"] for end in ("", "-2", "")
    ]


def test_a_non_empty_directory_is_not_overwritten(tmp_path):
    (tmp_path / "hosts.yml").write_text("mine")
    for more in ([], ["--example"]):
        with pytest.raises(Problem, match="not empty"):
            init.main([*arguments(tmp_path, ZONES), *more], "init")
    assert (tmp_path / "hosts.yml").read_text() == "mine"


def test_init_prompts_for_missing_values_until_they_are_valid(tmp_path, capsys, monkeypatch):
    answers = iter(
        [A, "b1", B, C, "", "far", "no", "10.0.0.0/99", "203.0.113.0/24", "https://hooks.example.net/SECRET", "none"]
    )
    prompts: list[str] = []
    monkeypatch.setattr(sys.stdin, "isatty", lambda: True, raising=False)
    monkeypatch.setattr("builtins.input", lambda question: prompts.append(question) or next(answers))
    assert init.main(arguments(tmp_path / "mine", [], admins="", alerts=""), "init") == 0
    assert [question.split()[0] for question in prompts] == ["Host"] * 5 + ["If"] * 2 + ["Networks"] * 2 + ["Where"] * 2
    output = capsys.readouterr().out
    assert "'10.0.0.0/99'" in output and "SECRET" not in output
    assert init.main(arguments(tmp_path / "same/mine", ZONES), "init") == 0
    assert (tmp_path / "mine/hosts.yml").read_text() == (tmp_path / "same/mine/hosts.yml").read_text()


def test_init_prompts_for_public_addresses_and_the_route_between_regions(tmp_path, monkeypatch):
    answers = iter([*NAT, "d1,10.0.0.1,west,d", "d1.example.net", "198.51.100.1", "", "private", "public"])
    monkeypatch.setattr(sys.stdin, "isatty", lambda: True, raising=False)
    monkeypatch.setattr("builtins.input", lambda _: next(answers))
    assert init.main(arguments(tmp_path / "mine", [], **{"jump-host": "admin@jump:2222"}), "init") == 0
    groups = yaml.safe_load((tmp_path / "mine/hosts.yml").read_text())["all"]["children"]
    d1 = {"ansible_host": "10.0.0.1", "public_address": "198.51.100.1", "zone": "d", "node_number": 1}
    assert groups["zones"]["children"]["region_west"] == {"vars": {"private_network": "west"}, "hosts": {"d1": d1}}
    assert groups["holdfast"]["vars"]["ansible_ssh_common_args"] == "-o ProxyJump=admin@jump:2222"


def test_zone_names_stay_strings(tmp_path):
    """Without quotes, YAML would read these zone names as numbers or booleans."""
    hosts = [
        "a1.example.net,192.0.2.11,east,1",
        "b1.example.net,192.0.2.12,east,no",
        "c1.example.net,192.0.2.13,east,1e3",
    ]
    assert init.main(arguments(tmp_path / "mine", hosts), "init") == 0
    inventory = yaml.safe_load((tmp_path / "mine/hosts.yml").read_text())
    assert [
        host["zone"] for host in inventory["all"]["children"]["zones"]["children"]["region_east"]["hosts"].values()
    ] == [
        "1",
        "no",
        "1e3",
    ]


@pytest.mark.parametrize(
    ("backups", "keys"),
    [
        ("s3:https://s3.example.net/bucket", {"s3_key_id", "s3_secret_key"}),
        ("sftp:b@192.0.2.9:/b", {"ssh_key", "host_keys"}),
    ],
)
def test_a_remote_repository_gets_credential_variables(tmp_path, backups, keys):
    assert init.main(arguments(tmp_path / "mine", ZONES, **(OPTIONS | {"backups": backups})), "init") == 0
    inventory = yaml.safe_load((tmp_path / "mine/hosts.yml").read_text())["all"]["vars"]
    assert inventory["backup_repository"] == backups and inventory["backup_access"].keys() == keys


@pytest.mark.parametrize("kind", [*decisions.RECEIVERS, ""])
def test_each_receiver_kind_passes_amtool_and_the_option_may_be_omitted(tmp_path, kind):
    assert init.main(arguments(tmp_path / "mine", ZONES, alerts=kind), "init") == 0
    text = re.sub(r"\{\{ vault_alerts_\w+ \}\}", "https://127.0.0.1:1/", (tmp_path / "mine/hosts.yml").read_text())
    receivers = yaml.safe_load(text)["all"]["vars"].get("monitoring_receivers", [])
    assert len(receivers) == len(given_secrets.missing_for_alerts(tmp_path / "mine", [])) == bool(kind)
    (tmp_path / "config.yml").write_text(
        yaml.safe_dump({"route": {"receiver": "other"}, "receivers": [{"name": "other"}, *receivers]})
    )
    succeeded(run_tool("prometheus-alertmanager", "amtool", "check-config", tmp_path / "config.yml"))


PRIVATE = ["a1,10.0.0.11,east,a", "b1,10.0.0.12,east,b", "c1,10.0.0.13,east,c"]


@pytest.mark.parametrize(
    ("typed", "hosts"),
    [
        ([*PRIVATE, "", "", "192.0.2.2", ""], [PRIVATE[0], f"{PRIVATE[1]},public=192.0.2.2", PRIVATE[2]]),
        ([A, B, C.replace(".13", ".12"), "", C, ""], ZONES),
        ([A, B.replace("east", "ams"), C.replace("east", "par"), "", B, C, ""], ZONES),
        ([*ZONES, "d1,192.0.2.14,east,d", "", "-nobody", "-d1", ""], ZONES),
    ],
    ids=["pasted", "same address", "sites as regions", "one too many"],
)
def test_hosts_can_be_pasted_and_corrected(tmp_path, monkeypatch, typed, hosts):
    answers = iter([*typed, "no"])
    monkeypatch.setattr(sys.stdin, "isatty", lambda: True, raising=False)
    monkeypatch.setattr("builtins.input", lambda _: next(answers))
    assert init.main(arguments(tmp_path / "mine", []), "init") == 0
    assert init.main(arguments(tmp_path / "same/mine", hosts), "init") == 0
    assert (tmp_path / "mine/hosts.yml").read_text() == (tmp_path / "same/mine/hosts.yml").read_text()


def test_a_repeated_option_counts_or_is_named(tmp_path, capsys):
    assert init.main([*arguments(tmp_path / "mine", ZONES), "--admins=192.0.2.7", "--user=root"], "init") == 0
    variables = yaml.safe_load((tmp_path / "mine/hosts.yml").read_text())["all"]["vars"]
    assert variables["firewall_admin_networks"] == ["203.0.113.0/24", "192.0.2.7/32"]
    assert re.findall(r"--\w+", capsys.readouterr().err) == ["--user"]
