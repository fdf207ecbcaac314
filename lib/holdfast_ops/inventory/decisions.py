"""Parses and validates the answers to `init`, in the formats that cloud providers and other tools print."""

import ipaddress
import math
import os
import re
from collections import Counter
from dataclasses import dataclass, replace

from ..errors import Problem

LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
#: A region or zone name. It becomes part of group names, HAProxy server names and DNS records.
REGION_OR_ZONE = re.compile("[a-z0-9]([a-z0-9_-]{0,48}[a-z0-9])?")
#: Reserved host names. Ansible would confuse such a host with the group of that name, or with the control machine.
RESERVED = re.compile("all|ungrouped|localhost|zones|operations|monitors|name_servers|holdfast")
#: Valid backup repository URLs. Must match the patterns in roles/backup; a test compares them.
REPOSITORIES = {
    "s3": r"^s3:https://[^/@\s]+/[a-z0-9][a-z0-9.-]+(/[^/?#\s]+)*/?$",
    "sftp": r"^sftp:(//[A-Za-z0-9._-]+@[A-Za-z0-9.-]+(:[0-9]+)?//[^/\s]\S*|[A-Za-z0-9._-]+@[A-Za-z0-9.-]+:/\S*)$",
}
#: Must match the limit in role network; a test compares them.
MAX_ROUND_TRIP_MS = 100
FIELD_SEPARATOR = re.compile(r"\s*[,;]\s*|\s+")
HOST_FORMAT_HINT = "use NAME,ADDRESS,REGION,ZONE, such as a1.example.net,192.0.2.11,east,a"
#: The private address ranges. Listed here because ipaddress.is_private also matches the ranges reserved for
#: documentation.
PRIVATE = [
    ipaddress.ip_network(network) for network in ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10")
]


@dataclass(frozen=True)
class Receiver:
    """An Alertmanager integration that needs only one secret, which `site` asks for and keeps in the vault as
    `variable`.
    """

    integration: str
    field: str
    variable: str
    question: str


RECEIVERS = {
    "pagerduty": Receiver(
        "pagerduty_configs", "routing_key", "vault_alerts_pagerduty_key", "PagerDuty integration key (Events API v2)"
    ),
    "opsgenie": Receiver("opsgenie_configs", "api_key", "vault_alerts_opsgenie_key", "Opsgenie API key"),
    "slack": Receiver("slack_configs", "api_url", "vault_alerts_slack_url", "Slack incoming webhook URL"),
    "teams": Receiver("msteamsv2_configs", "webhook_url", "vault_alerts_teams_url", "Microsoft Teams workflow URL"),
    "webhook": Receiver("webhook_configs", "url", "vault_alerts_webhook_url", "Webhook URL for alerts"),
}


@dataclass(frozen=True)
class Host:
    """An inventory host. Without a region and zone it is a dedicated operations host."""

    name: str
    address: str
    region: str = ""
    zone: str = ""
    public: str = ""  # its public address, behind NAT
    ssh: str = ""  # the name or address for SSH, if it is neither `address` nor `public`

    @property
    def may_be_behind_nat(self) -> bool:
        return any(ipaddress.ip_address(self.address) in network for network in PRIVATE)


@dataclass(frozen=True)
class Decisions:
    """The validated answers to `init`.

    `admins` and `clients` list networks; `any` allows all clients. An empty `key` lets ssh find one, an empty `domain`
    means no DNS records, and empty `backups` stores them on the operations host.
    """

    hosts: list[Host]
    user: str
    key: str
    domain: str
    admins: list[str]
    clients: list[str]
    backups: str
    alerts: Receiver | None = None
    jump_host: str = ""
    regions_apart: bool = False  # the regions reach each other only at public addresses
    round_trip_ms: int = 0  # between the zones, if they are separate sites


def host(text: str) -> Host:
    fields = FIELD_SEPARATOR.split(text.strip().lower())
    options = dict(field.partition("=")[::2] for field in fields if "=" in field)
    fields = [field for field in fields if "=" not in field]
    if unknown := sorted(options.keys() - {"public", "ssh"}):
        raise Problem(f"{unknown[0]}= is not an option of a host", "use public=ADDRESS or ssh=NAME")
    if len(fields) == 4 and not any(fields[2:]):  # the operations host, pasted from a table with empty cells
        del fields[2:]
    if len(fields) == 4 and fields[3] and not fields[0]:
        raise Problem(f"zone {fields[3]} has no host", HOST_FORMAT_HINT)
    if len(fields) not in (2, 4) or not all(fields):
        raise Problem(
            f"{text!r} is not a valid host", f"{HOST_FORMAT_HINT}, or NAME,ADDRESS for a dedicated operations host"
        )
    name, address, *location = fields
    name = name.removesuffix(".")
    if not re.fullmatch(rf"{LABEL}(\.{LABEL})*", name) or len(name) > 253:
        raise Problem(
            f"{name!r} is not a valid host name", "it goes into certificates, so use letters, digits, - and dots only"
        )
    if RESERVED.fullmatch(name):
        raise Problem(f"{name} is reserved by Ansible or the inventory", f"choose another host name, such as {name}1")
    for kind, value, example in zip(("region", "zone"), location, ("eu-central-1", "eu-central-1a"), strict=False):
        if not REGION_OR_ZONE.fullmatch(value) or value == "none":
            raise Problem(
                f"{value!r} is not a valid {kind} name", f"use up to 50 letters, digits, - and _, such as {example}"
            )
    if not re.fullmatch(rf"{LABEL}([._]{LABEL})*", options.get("ssh", name)):
        raise Problem(
            f"{name}: {options['ssh']!r} is not a valid SSH host",
            "use a host name or an IPv4 address, without user or port",
        )
    found = replace(Host(name, _address(address, name), *location), ssh=options.get("ssh", ""))
    return with_public_address(found, options["public"]) if "public" in options else found


def with_public_address(one: Host, text: str) -> Host:
    public = "" if text.lower() in ("", "none") else _address(text, one.name)
    return replace(one, public="" if public == one.address else public)


def _address(text: str, name: str) -> str:
    try:
        address = ipaddress.IPv4Interface(text).ip  # `ip address` prints the prefix length too
    except ValueError:
        raise Problem(f"{name}: {text!r} is not an IPv4 address", "use the form 192.0.2.11") from None
    if (
        address.is_loopback
        or address.is_unspecified
        or address.is_multicast
        or address.is_link_local
        or address.is_reserved
    ):
        raise Problem(f"{name}: {address} is not a routable address", "use an address that the other hosts can reach")
    return str(address)


def hosts(given: list[Host]) -> list[Host]:
    """Validate the topology as a whole, and return the hosts unchanged."""
    keys = {
        "name": [one.name for one in given],
        "address": [one.public or one.address for one in given],
        "zone": [f"{one.zone} in {one.region}" for one in given if one.zone],
        "private address": [f"{one.address} in {one.region}" for one in given if one.zone],
    }
    for what, values in keys.items():
        [(value, count)] = Counter(values).most_common(1) or [("", 0)]
        if count > 1:
            raise Problem(f"{count} hosts have the {what} {value}", f"give each host its own {what}")
    regions = Counter(one.region for one in given if one.region)
    if not regions:
        raise Problem("no host has a zone", HOST_FORMAT_HINT)
    if len(regions) > 2:
        fix = (
            "use one active region and at most one standby. "
            "For three sites, use one region name, a zone per site, and --stretched"
        )
        raise Problem(f"there are {len(regions)} regions: {', '.join(regions)}", fix)
    first, *standby = regions
    if standby and regions[standby[0]] > regions[first]:
        raise Problem(
            f"the standby region {standby[0]} has more zones than {first}",
            f"list the hosts of {standby[0]} first, or remove some of them",
        )
    if sum(not one.region for one in given) > 1:
        raise Problem(
            "there is more than one dedicated operations host", "keep one, and give the others a region and a zone"
        )
    if regions[first] < 3 or regions[first] % 2 == 0:
        raise Problem(
            f"{first} has {regions[first]} zones", "use 3, 5 or 7: an even count adds no fault tolerance to the quorum"
        )
    return given


def regions_apart(text: str, given: list[Host]) -> bool:
    """Whether the regions reach each other at public addresses. Refuses hosts that could not be reached that way."""
    if text.lower() not in ("private", "public"):
        raise Problem(
            f"{text!r} is neither private nor public", "use private for peered networks or a VPN, otherwise public"
        )
    apart = text.lower() == "public"
    first = next(one.region for one in given if one.region)
    for (_, address), count in Counter(((one.region or first) if apart else "", one.address) for one in given).items():
        if count > 1:
            raise Problem(
                f"{count} hosts have the address {address}", "give each host of a private network its own address"
            )
    if apart and (hidden := [one for one in given if one.may_be_behind_nat and not one.public]):
        raise Problem(
            f"{hidden[0].name} has no public address, so the other region cannot reach it",
            "add public=ADDRESS to that host",
        )
    return apart


def round_trip(text: str) -> int:
    """Parse the round-trip time between the two most distant sites, in ms.

    Return 0 if the zones are not separate sites.
    """
    if text.lower() in ("", "no", "none"):
        return 0
    if not (number := re.fullmatch(r"([0-9]{1,6}(\.[0-9]+)?) ?(ms)?", text.lower())):
        raise Problem(
            f"{text!r} is not a round-trip time",
            "ping between the sites and give the slowest result in ms, such as 40, or no",
        )
    if float(number[1]) > MAX_ROUND_TRIP_MS:
        cause = f"sites {number[1]} ms apart are too distant for one quorum: the limit is {MAX_ROUND_TRIP_MS} ms"
        raise Problem(cause, "choose closer sites, or make the distant one a standby region (docs/layouts.md)")
    return math.ceil(float(number[1]))


def jump_host(text: str) -> str:
    if text and not re.fullmatch(r"(\w[\w.-]*@)?\w[\w.-]*(:[0-9]{1,5})?", text, re.ASCII):
        raise Problem(f"{text!r} is not a valid jump host", "use [USER@]HOST[:PORT], such as admin@jump.example.net")
    return text


def user(text: str) -> str:
    if "@" in text:
        fix = (
            f"give only the user name: {text.partition('@')[0]}. "
            "If the @ is part of the name, set ansible_user in hosts.yml afterwards"
        )
        raise Problem(f"{text!r} looks like user@host", fix)
    if not re.fullmatch(r"\w[\w.-]*", text, re.ASCII):
        raise Problem(
            f"{text!r} is not a valid user name",
            "use an account that can log in with SSH and become root, such as admin",
        )
    return text


def key(text: str) -> str:
    """The path of the SSH key.

    Empty if ssh should find it in an agent, in its configuration, or under a default name.
    """
    if text.lower() in ("", "none", "agent"):
        return ""
    if text.startswith(("-----", "ssh-", "ecdsa-")) and " " in text:
        raise Problem(
            "this is the content of a key, not its path",
            "give the path of the private key, such as ~/.ssh/id_ed25519, or agent",
        )
    if text.lower().endswith(".ppk"):
        raise Problem(
            f"{text} is a PuTTY key, which ssh cannot read", "convert it: puttygen KEY.ppk -O private-openssh -o KEY"
        )
    if not text.isprintable() or re.search("[{}]", text):
        raise Problem(
            f"{text!r} is not a valid key path", "give the path of the private key, such as ~/.ssh/id_ed25519, or agent"
        )
    # Prefer the private key. If it is missing, the public key tells ssh which of the agent's keys to use.
    if os.path.isfile(os.path.expanduser(private := text.removesuffix(".pub"))):
        text = private
    return text if text.startswith("~") else os.path.abspath(text)


def domain(text: str) -> str:
    if text.lower() in ("", "none"):
        return ""
    name = re.sub("^https?://", "", text.lower()).rstrip("/").removesuffix(".")
    try:
        name = name.encode("idna").decode()
    except UnicodeError:
        name = ""
    if not re.fullmatch(rf"({LABEL}\.)+(?![0-9]+$){LABEL}", name) or len(f"epoch.{name}") > 253:
        raise Problem(
            f"{text!r} is not a valid domain", "use a domain that you control, such as kv.example.net, or none"
        )
    return name


def networks(text: str) -> list[str]:
    """Parse networks separated by commas, semicolons or spaces, and drop duplicates."""
    found = []
    for each in re.split(r"[,;\s]+", text.strip(",; ")):
        try:
            given = ipaddress.ip_interface(each)
        except ValueError:
            raise Problem(
                f"{each!r} is not a valid network", "use CIDR (192.0.2.0/24) or one address; 0.0.0.0/0 allows all"
            ) from None
        if given.ip != given.network.network_address:
            fix = (
                f"use {given.ip} for that address alone, "
                f"or {given.network} for all {given.network.num_addresses:,} addresses"
            )
            raise Problem(f"{each} is ambiguous: it has host bits set", fix)
        found.append(str(given.network))
    return list(dict.fromkeys(found))


def clients(text: str) -> list[str]:
    return ["any"] if text.lower() in ("any", "all") else networks(text)


def backups(text: str) -> str:
    if text.lower() == "operations":
        return ""
    repository = re.sub(r"^s3:(?!//|https?:)", "s3:https://", text)  # restic's short form
    repository = re.sub(r"^(?=[\w.-]+@[\w.-]+:/)", "sftp:", repository)  # scp syntax
    if any(re.match(form, repository) for form in REPOSITORIES.values()) and "{" not in repository:
        return repository
    if text.startswith("s3://"):
        fix = (
            "s3://bucket lacks the endpoint. "
            "Use s3:https://HOST/bucket, such as s3:https://s3.eu-central-1.amazonaws.com/bucket"
        )
    elif text.startswith("s3:http:"):
        fix = "S3 requires TLS. Use s3:https://host/bucket"
    elif text.startswith("sftp:"):
        fix = "use sftp:user@host:/path or sftp://user@host:port//path, with an absolute path and without a password"
    else:
        fix = (
            "use s3:https://host/bucket or sftp:user@host:/path, without a password, "
            "or operations for the operations host"
        )
    raise Problem(f"{re.sub(r':(?!//)[^:@]+@', ':***@', text)!r} is not a valid backup location", fix)


def external_backups(text: str) -> str:
    if not (repository := backups(text)):
        fix = "keep them outside the sites: use s3:https://host/bucket or sftp:user@host:/path"
        raise Problem("backups on the operations host would be lost with its site", fix)
    return repository


def alerts(text: str) -> Receiver | None:
    if text.lower() not in (*RECEIVERS, "none"):  # never echo the input: it may be a key or a secret URL
        fix = (
            f"use {', '.join(RECEIVERS)} or none; site asks for the key or URL. "
            "For email and others, see docs/monitoring.md"
        )
        raise Problem("this is not a kind of alert receiver", fix)
    return RECEIVERS.get(text.lower())
