"""Each argument of holdfast-client does what was meant, or is refused before any write."""

import contextlib

import pytest
from holdfast_client import arguments, export_file, redis_source

from tests.support.local_servers import free_port
from tests.support.redis_tasks import port_of, running_node
from tests.support.waiting import wait_for


@pytest.mark.parametrize(
    ("typed", "named"),
    [
        ("put in/k -", "--"),
        ("put in/k @file", "--"),
        ("put in/k=v", "KEY VALUE"),
        ("put in/k v SECRET", "--help"),
        ("put in/k v --token SECRET", "HOLDFAST_TOKEN"),
        ("put in/k v --t=SECRET", "--token-file"),
        ("put in/k v --token-file ''", "--token-file"),
        ("put in/k v --token-file /dev/null", "HOLDFAST_TOKEN"),
        ("put in/k v --timeout 0", "--timeout"),
        ("put in/k v --if-version é", "--print-version"),
        ("put in/k v --url https://ADDRESS --ca-file file", "PEM"),
        ("put in/k v --url https://u:SECRET,SECRET@ADDRESS", "token"),
        ("put in/k v --url https://ADDRESS?token=SECRET", "5001"),
        ("put in/\udce9 v", "UTF-8"),
        ("--token SECRET get k", "COMMAND"),
        ("delete in/*", "list"),
        ("list in/*", "*"),
        ("export in/", "--prefix"),
        ("export in/k", "--prefix"),
        ("export file --prefix in/*", "*"),
        ("export file --prefix a --prefix b", "--prefix"),
        ("export redis://:SECRET@ADDRESS", "--url"),
        ("import file --prefix in/*", "*"),
        ("import file -a SECRET", "-a"),
        ("import file --workers 0", "--workers"),
        ("import redis://ADDRESS#SECRET", "REDISCLI_AUTH"),
        ("import unix://:SECRET@relative/redis.sock", "unix:///"),
        ("import redis://:SECRET/x7+A=@ADDRESS/0", "REDISCLI_AUTH"),
        ("import redis://:SECRET#x@ADDRESS", "REDISCLI_AUTH"),
        ("import redis://:SECRET?SECRET=@ADDRESS", "REDISCLI_AUTH"),
        ("import redis://ADDRESS?password=x&SECRET=", "REDISCLI_AUTH"),
        ("import redis://SECRET:SECRET@ADDRESS", "REDISCLI_AUTH"),
        ("import redis+sentinel://:SECRET@ADDRESS", "redis://"),
        ("import ADDRESS,password=SECRET", "redis://"),
        ("import redis://ADDRESS/db1", "DB"),
        ("import redis://ADDRESS/1?db=2", "db"),
        ("import redis://ADDRESS?family=0", "family"),
        ("import redis://ADDRESS?ssl_cert_reqs=none", "rediss://"),
        ("import redis://ADDRESS?decode_responses=True", "decode_responses"),
        ("import redis://ADDRESS --prefix in/*", "*"),
    ],
)
def test_ambiguous_input_changes_nothing_and_shows_no_secret(service, command, source, tmp_path, typed, named):
    (tmp_path / "file").write_text(record := '{"key": "in/k", "value": "v"}')
    version = command("put in/k old").out.strip()
    done = command(typed.replace("ADDRESS", f"127.0.0.1:{port_of(source)}"))
    assert done.code == 2 and named in done.err and "SECRET" not in done.err
    assert [(entry.key, entry.version) for entry in service.client().list("in/")] == [("in/k", version)]
    assert [path.read_text() for path in tmp_path.iterdir()] == [record]


def test_mixing_cp_and_ap_urls_is_refused():
    with pytest.raises(ValueError, match="5002"):
        arguments.parse(["get", "k", "--url", "127.0.0.1:5001,https://127.0.0.1:5002/"])
    with pytest.raises(ValueError, match="5002"):  # every --url counts
        arguments.parse(["get", "k", "--url", "127.0.0.1:5001", "--url", "127.0.0.1:5002"])


@pytest.mark.parametrize("typed", ["--ttl 60 hello", "-- -", "-- --", "-- -x", "-5", "@nobody"])
def test_put_takes_its_last_argument_literally_as_the_value(command, typed):
    assert command(f"put word {typed}").code == 0
    assert command("get word").out == typed.split()[-1]


def test_an_asterisk_can_be_part_of_a_key_and_an_etag_is_a_version(command):
    version = command("put star/* v").out.strip()
    assert command("list star/*").out == "star/*\n"
    assert command(f"""delete star/* --if-version 'W/"{version}"'""").code == 0


@pytest.fixture(scope="module")
def source(tmp_path_factory):
    with running_node(tmp_path_factory.mktemp("source")) as node:
        node.mset({"in/k": "v", "db/0": "v", "db/7": "v"})
        node.move("db/7", 7)
        node.execute_command("ACL SETUSER reader on >a/b ~* +@read +select")
        yield node


def test_a_redis_import_mentions_other_databases_and_can_read_them_as_a_restricted_user(command, source):
    assert "db7" in command(f"import redis://127.0.0.1:{port_of(source)} --prefix db/").err
    assert command(f"import redis://reader:a%2Fb@127.0.0.1:{port_of(source)}/7?socket_timeout=9").code == 0
    assert command("list db/").out.split() == ["db/0", "db/7"]


@pytest.fixture(scope="module")
def primaries(tmp_path_factory):
    with contextlib.ExitStack() as stack:
        nodes = []
        for slots in ((0, 5460), (5461, 10922), (10923, 16383)):
            bus = str(free_port())
            node = stack.enter_context(
                running_node(tmp_path_factory.mktemp("primary"), "--cluster-enabled", "yes", "--cluster-port", bus)
            )
            node.execute_command("CLUSTER", "ADDSLOTSRANGE", *slots)
            for other in nodes:
                other.execute_command("CLUSTER", "MEET", "127.0.0.1", port_of(node), bus)
            nodes.append(node)
        wait_for(
            "the cluster forms", lambda: all(b"state:ok" in node.execute_command("CLUSTER", "INFO") for node in nodes)
        )
        for node, tag in zip(nodes, "bca", strict=True):  # each hash tag maps to that node's slot range
            node.mset({f"{prefix}/{{{tag}}}": tag for prefix in ("whole", "part", "moving")})
        yield nodes


def test_a_whole_cluster_is_imported(command, primaries):
    assert command(f"import redis://127.0.0.1:{port_of(primaries[0])} --prefix whole/").code == 0
    assert command("list whole/").out.split() == ["whole/{a}", "whole/{b}", "whole/{c}"]


@pytest.mark.parametrize("permissions", ["+@read", "+@all"], ids=["topology hidden", "other primaries refuse"])
def test_part_of_a_cluster_is_imported_only_on_request(command, primaries, permissions):
    primaries[0].execute_command(f"ACL SETUSER local reset on >x ~* {permissions}")
    command("delete part/{b}")
    refused = command(typed := f"import redis://local:x@127.0.0.1:{port_of(primaries[0])} --prefix part/")
    assert refused.code == 2 and "--single-node" in refused.err and not command("list part/").out
    assert command(f"{typed} --single-node").code == 0 and command("list part/").out == "part/{b}\n"


def test_resharding_fails_an_import_even_if_it_starts_halfway(command, primaries):
    url = f"redis://127.0.0.1:{port_of(primaries[0])}"
    next(records := redis_source.read(url, "moving/", False, print))
    primaries[1].execute_command(
        "CLUSTER", "SETSLOT", 6000, "MIGRATING", primaries[2].execute_command("CLUSTER", "MYID")
    )
    try:
        assert command(f"import {url} --prefix moving/").code == 2 and not command("list moving/").out
        with pytest.raises(export_file.BadFile):
            list(records)
    finally:
        primaries[1].execute_command("CLUSTER", "SETSLOT", 6000, "STABLE")
