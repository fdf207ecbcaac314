"""What only its user knows of an installation: each answer is read from text, and refused with cause and cure."""

import ipaddress
import re
from collections import Counter
from dataclasses import dataclass

from .report import Problem

LABEL = "[a-z0-9]([a-z0-9-]*[a-z0-9])?"
#: Forms of a repository of backups outside the hosts, as role backup takes them.
REPOSITORY = re.compile(r"s3:https://[^/@\s]+/\S+|sftp:(//)?[A-Za-z0-9._-]+@[A-Za-z0-9.-]+:\S+")
HOST_CURE = "write NAME,ADDRESS,REGION,ZONE, such as a1.example.net,192.0.2.11,east,a"


@dataclass(frozen=True)
class Host:
    """One without region and zone is for operations alone."""

    name: str
    address: str
    region: str = ""
    zone: str = ""


@dataclass(frozen=True)
class Decisions:
    """Networks are lists, `any` is everybody. No domain: no public names. No backups: they go to the operations host."""

    hosts: list[Host]
    user: str
    key: str
    domain: str
    admins: list[str]
    clients: list[str]
    backups: str


def host(text: str) -> Host:
    fields = [field.strip() for field in text.split(",")]
    if len(fields) == 4 and fields[3] and not fields[0]:
        raise Problem(f"zone {fields[3]} has no host", HOST_CURE)
    if len(fields) not in (2, 4) or not all(fields):
        raise Problem(f"{text!r} is no host", f"{HOST_CURE}; NAME,ADDRESS for a host of its own for operations")
    name, address, *place = fields
    if not re.fullmatch(rf"{LABEL}(\.{LABEL})*", name) or name == "localhost":
        raise Problem(f"{name!r} is no name of a host", "write it as DNS has it, in lower case")
    try:
        known = ipaddress.IPv4Address(address)
    except ValueError:
        raise Problem(f"{address!r} of {name} is no IPv4 address", "write the host's own, such as 192.0.2.11") from None
    if known.is_loopback or known.is_unspecified or known.is_multicast:
        raise Problem(f"{address} of {name} is reached by no other host", "write the address that the others reach") from None
    if place and not re.fullmatch("[a-z][a-z0-9]*", place[0]):
        raise Problem(f"{place[0]!r} is no name of a region", "write small letters and digits, such as east")
    if place and not re.fullmatch(LABEL, place[1]):
        raise Problem(f"{place[1]!r} is no name of a zone", "write small letters, digits and -, such as a")
    return Host(name, address, *place)


def hosts(given: list[Host]) -> list[Host]:
    """All of them together."""
    for what in ("name", "address", "zone"):
        [(value, count)] = Counter(getattr(one, what) for one in given if getattr(one, what)).most_common(1) or [("", 0)]
        if count > 1:
            raise Problem(f"{count} hosts have the {what} {value}", f"give each host {what} of its own")
    regions = Counter(one.region for one in given if one.region)
    if not regions:
        raise Problem("no host has a zone", HOST_CURE)
    if len(regions) > 2:
        raise Problem(f"there are {len(regions)} regions: {', '.join(regions)}", "name one that serves, and one more as its standby")
    first, *standby = regions
    if standby and regions[standby[0]] > regions[first]:
        raise Problem(
            f"{standby[0]} has more zones than {first}, which serves first", f"name the hosts of {standby[0]} first, or fewer of them"
        )
    if sum(not one.region for one in given) > 1:
        raise Problem("two hosts are for operations alone", "name one, or give the other a region and a zone")
    if regions[first] < 3 or regions[first] % 2 == 0:
        raise Problem(f"{first} has {regions[first]} zones", "name 3, 5 or 7: an even number survives no more than one less")
    return given


def user(text: str) -> str:
    if not re.fullmatch(r"[A-Za-z_][A-Za-z0-9_.-]*", text):
        raise Problem(f"{text!r} is no name of a user", "write the one that may log in with SSH and become root, such as admin")
    return text


def key(text: str) -> str:
    if not re.fullmatch(r"[^\s{}][^\n{}]*", text) or text.endswith(".pub"):
        raise Problem(f"{text!r} is no private SSH key", "write the path of the private half, such as ~/.ssh/id_ed25519")
    return text


def domain(text: str) -> str:
    if text == "none":
        return ""
    if not re.fullmatch(rf"({LABEL}\.)+{LABEL}", text):
        raise Problem(f"{text!r} is no domain", "write one of your own in lower case, such as kv.example.net, or none")
    return text


def networks(text: str) -> list[str]:
    """With commas between them."""
    found = []
    for each in text.split(","):
        try:
            found.append(str(ipaddress.ip_network(each.strip(), strict=False)))
        except ValueError:
            raise Problem(f"{each.strip()!r} is no network", "write 192.0.2.0/24, or an address") from None
    return found


def clients(text: str) -> list[str]:
    return ["any"] if text == "any" else networks(text)


def backups(text: str) -> str:
    if text == "operations":
        return ""
    if not REPOSITORY.fullmatch(text):
        cure = "write s3:https://host/bucket or sftp:user@host:/path, without a password, or operations for the operations host"
        raise Problem(f"{re.sub(':[^:@/]+@', ':***@', text)!r} is no place for backups", cure)
    return text
