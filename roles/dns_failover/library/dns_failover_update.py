#!/usr/bin/python
"""Maintains Holdfast's DNS records on an external primary name server, with atomic, signed dynamic updates (RFC 2136).

Refuses an epoch below the current one, and another region at the same epoch. The TXT record of epoch.<domain>, as read,
is the update's prerequisite, so the server rejects the update after a concurrent change. The module then starts over.
cp, ap and epoch are replaced in one atomic update.
Without a move it keeps the current region. All messages are signed and use TCP. In check mode, or if nothing changes,
it sends a no-op update to verify that the key is valid and authorized.

Returns:
    region (str): The region that is held now.
    epoch (int): Its epoch.
    behind (list): Those of others that do not answer it yet.
    taken_epoch (int, when the epoch was refused): The one that is held; a move needs a higher one.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from ansible.module_utils.basic import AnsibleModule, missing_required_lib
from ansible.module_utils.dns_failover_moves import Held, Refused, Taken, next_held

try:
    import dns.exception
    import dns.flags
    import dns.message
    import dns.name
    import dns.query
    import dns.rcode
    import dns.tsig
    import dns.update
except ImportError:
    dns = None  # type: ignore[assignment]

ARGUMENT_SPEC = {
    "server": {"type": "str", "required": True},  # address of the primary name server
    "port": {"type": "int", "default": 53},  # its TCP port
    "zone": {"type": "str", "required": True},  # the zone that the names are in
    "domain": {"type": "str", "required": True},  # the parent domain of cp, ap and epoch
    "key_name": {"type": "str", "required": True, "no_log": False},  # name of the TSIG key
    "key_algorithm": {"type": "str", "default": "hmac-sha256", "no_log": False},
    "key_secret": {"type": "str", "required": True, "no_log": True},  # its secret, in base64
    "ttl_seconds": {"type": "int", "required": True},  # how long resolvers may keep an answer
    # for each region the addresses of the edges to answer with, IPv4 and IPv6
    "addresses": {"type": "dict", "required": True},
    "region": {"type": "str", "required": True},  # the region to move to, or the one to begin with
    "epoch": {"type": "int", "required": True},  # its epoch
    # Whether to move to region and epoch. Otherwise they are only initial values.
    "moves": {"type": "bool", "required": True},
    # the region of the name server with the highest epoch; empty if unknown
    "known_region": {"type": "str", "default": ""},
    "known_epoch": {"type": "int", "default": -1},  # its epoch
    # the zone's other name servers, polled until they have the change
    "others": {"type": "list", "elements": "str", "default": []},
    "wait_seconds": {"type": "float", "default": 10},  # How long to poll them. A late server causes only a warning.
}

#: The timeout per response, and the number of attempts after a concurrent change or a lost response.
SECONDS, TRIES = 5.0, 4
MODES, TYPES = ("cp", "ap"), ("A", "AAAA")
#: The record types that an update replaces for the names cp and ap. The values never occur in a real zone, so an update
#: that deletes them tests authorization without changing anything.
DUMMY_RECORDS = {"CNAME": "nobody.invalid.", "A": "0.0.0.0", "AAAA": "::"}  # noqa: S104 - a record, not a listener
CONFLICT_FIX = "write it to the TXT record of epoch on the primary by hand, then run playbooks/names.yml."
Records = dict[str, dict[str, tuple[int, list[str]]]]


class Lost(Exception):
    """There was no response, so the request's outcome is unknown."""


class Primary:
    """A client for the primary name server. Requests use TCP and TSIG, and only signed responses are trusted."""

    def __init__(self, given: dict[str, Any]) -> None:
        self._where = f"{given['server']} (dns_failover_update_server)"
        self._server, self._port, self._zone = given["server"], given["port"], dns.name.from_text(given["zone"])
        self._domain, self._ttl = given["domain"], given["ttl_seconds"]
        self._key = dns.tsig.Key(given["key_name"], given["key_secret"], given["key_algorithm"])

    def _name(self, label: str) -> Any:
        return dns.name.from_text(f"{label}.{self._domain}")

    def _exchange(self, message: Any) -> Any:
        """Returns the response, whatever its rcode. Raises Refused or Lost."""
        message.use_tsig(self._key)
        try:
            answer = dns.query.tcp(message, self._server, timeout=SECONDS, port=self._port)
        except (OSError, EOFError, dns.exception.Timeout) as error:
            raise Lost(
                f"{self._where} does not answer on TCP port {self._port}: {str(error) or type(error).__name__}."
            ) from None
        except dns.tsig.PeerBadKey:
            raise Refused(
                f"{self._where} does not know the key {self._key.name} with {self._key.algorithm} "
                "(dns_failover_update_key_name and dns_failover_update_key_algorithm). "
                "Make them match its configuration."
            ) from None
        except (dns.tsig.PeerBadSignature, dns.tsig.BadSignature):
            raise Refused(
                f"dns_failover_update_key_secret is not the secret that {self._where} has for this key. "
                "Correct it in the vault."
            ) from None
        except (dns.tsig.PeerBadTime, dns.tsig.BadTime):
            raise Refused(
                f"The clocks of {self._where} and this host are more than {message.tsig[0].fudge} s apart, "
                "so TSIG signatures are invalid. Check `chronyc tracking` on this host, and that server's clock."
            ) from None
        except dns.exception.DNSException as error:
            raise Refused(
                f"{self._where} sent a malformed response: {error}. Check that it is a name server."
            ) from None
        if not answer.had_tsig and answer.rcode() == dns.rcode.NOERROR:
            raise Refused(
                f"{self._where} answered without a signature, so the response cannot be trusted. "
                "Check that it supports TSIG."
            )
        return answer

    def _query(self, label: str, kind: str) -> tuple[int, list[Any]]:
        """Returns (TTL, records), or (0, []) if there are none."""
        question = dns.message.make_query(self._name(label), kind)
        question.flags &= ~dns.flags.RD
        answer = self._exchange(question)
        code = answer.rcode()
        if code not in (dns.rcode.NOERROR, dns.rcode.NXDOMAIN) or not answer.flags & dns.flags.AA:
            status = dns.rcode.to_text(code) if code != dns.rcode.NOERROR else "not authoritative"
            raise Refused(
                f"{self._where} has no zone for {question.question[0].name} ({status}). "
                "Create the zone there, or correct the address."
            )
        found = answer.get_rrset(
            answer.answer, self._name(label), question.question[0].rdclass, question.question[0].rdtype
        )
        return (found.ttl, list(found)) if found else (0, [])

    def held(self) -> Held | None:
        _, records = self._query("epoch", "TXT")
        if not records:
            return None
        texts = [b"".join(record.strings).decode("ascii", "replace") for record in records]
        region, _, epoch = texts[0].partition(" ")
        if len(texts) != 1 or not region or not epoch.isdecimal() or len(records[0].strings) != 1:
            raise Refused(
                f'epoch.{self._domain} (TXT) on {self._where} is "{" / ".join(texts)}", '
                'not a single string like "east 4". Set it to the '
                "active region and its epoch (holdfast region status), or delete it and run playbooks/names.yml."
            )
        return region, int(epoch)

    def records(self) -> Records:
        """The current records as {cp, ap: {A, AAAA: (TTL, addresses)}}."""
        found: Records = {mode: {} for mode in MODES}
        for mode in MODES:
            for kind in TYPES:
                ttl, records = self._query(mode, kind)
                found[mode][kind] = (ttl, sorted(record.to_text() for record in records))
        return found

    def wanted(self, addresses: list[str]) -> Records:
        split = {"A": sorted(a for a in addresses if ":" not in a), "AAAA": sorted(a for a in addresses if ":" in a)}
        return {mode: {kind: (self._ttl if split[kind] else 0, split[kind]) for kind in TYPES} for mode in MODES}

    def update(self, held: Held | None, new: Held, addresses: list[str], changes: bool) -> bool:
        """Sends one atomic update.

        Returns False if the server's region and epoch are no longer ``held``. Raises Refused or Lost.
        """
        message = dns.update.Update(self._zone)
        epoch = self._name("epoch")
        if held is None:
            message.absent(epoch, "TXT")
        else:
            message.present(epoch, "TXT", f'"{held[0]} {held[1]}"')
        if changes:
            for mode in MODES:
                for kind in DUMMY_RECORDS:
                    message.delete(self._name(mode), kind)
                for address in addresses:
                    message.add(self._name(mode), self._ttl, "AAAA" if ":" in address else "A", address)
            message.delete(epoch, "TXT")
            message.add(epoch, self._ttl, "TXT", f'"{new[0]} {new[1]}"')
        else:  # deleting records that never exist changes nothing, but still needs authorization
            for mode in MODES:
                for kind, dummy in DUMMY_RECORDS.items():
                    message.delete(self._name(mode), kind, dummy)
            message.delete(epoch, "TXT", '"-"')
        code = self._exchange(message).rcode()
        if code in (dns.rcode.NXRRSET, dns.rcode.YXRRSET, dns.rcode.NXDOMAIN, dns.rcode.YXDOMAIN):
            return False
        if code == dns.rcode.NOERROR:
            return True
        fixes = {
            dns.rcode.REFUSED: (
                f"it must let the key {self._key.name} update A, AAAA, CNAME and TXT of cp, "
                f"ap and epoch.{self._domain} (BIND: update-policy or allow-update)"
            ),
            dns.rcode.NOTAUTH: (
                f"it is not the primary of {self._zone}: correct dns_failover_update_server or dns_failover_update_zone"
            ),
            dns.rcode.NOTZONE: f"the names are not in the zone {self._zone}: correct dns_failover_update_zone",
            dns.rcode.SERVFAIL: "check its log; BIND must be able to write the zone's journal",
        }
        fix = fixes.get(code, "check its log")
        raise Refused(
            f"{self._where} rejected the update with {dns.rcode.to_text(code)}, and nothing was changed. Fix: {fix}."
        )


def apply(primary: Primary, given: dict[str, Any], check_mode: bool) -> dict[str, Any]:
    """Reads and updates the records. After a lost response, rereads them to learn the outcome. Raises Refused."""
    unsure, lost = False, ""
    for number in range(TRIES):
        time.sleep(0.3 * number)
        sends = False
        try:
            held, before = primary.held(), primary.records()
            new = next_held(held, given, "the primary", CONFLICT_FIX)
            addresses = given["addresses"].get(new[0], [])
            if not addresses:
                raise Refused(
                    f"dns_failover_regions has no edge for region {new[0]}, which DNS should point at. "
                    "Add one, or switch regions."
                )
            after = primary.wanted(addresses)
            changes = (held, before) != (new, after)
            sends = changes and not check_mode
            if primary.update(held, new, addresses, sends):
                # An earlier attempt whose response was lost counts as a change.
                return {
                    "changed": changes or unsure,
                    "region": new[0],
                    "epoch": new[1],
                    "diff": difference(held, before, new, after),
                }
        except Lost as error:
            lost, unsure = str(error), unsure or sends
    if unsure:
        raise Refused(
            f"{lost} It is not known whether the update was applied. "
            "Fix the connection, then run the same command to resume."
        )
    if lost:
        raise Refused(
            f"{lost} Nothing was changed. Start it or allow TCP and UDP to it from this host, then run again."
        )
    raise Refused(
        "Someone else keeps changing the DNS records, so nothing was changed. Agree who continues, then run again."
    )


def difference(held: Held | None, before: Records, new: Held, after: Records) -> dict[str, str]:
    def text(epoch: Held | None, records: Records) -> str:
        lines = [f"epoch TXT {epoch[0]} {epoch[1]}"] if epoch else []
        for mode, kinds in records.items():
            lines += [
                f"{mode} {ttl} {kind} {address}" for kind, (ttl, addresses) in kinds.items() for address in addresses
            ]
        return "".join(f"{line}\n" for line in lines)

    return {"before": text(held, before), "after": text(new, after)}


def behind(
    others: list[str], port: int, domain: str, new: Held, seconds: float, sleep: Callable[[float], None] = time.sleep
) -> list[str]:
    """The servers that do not reach the epoch of ``new`` within ``seconds``, because they have not transferred the zone
    yet.
    """
    end, late = time.monotonic() + seconds, list(others)
    question = dns.message.make_query(f"epoch.{domain}", "TXT")
    while late:
        late = [other for other in late if _epoch_of(question, other, port) < new[1]]
        if not late or time.monotonic() >= end:
            break
        sleep(0.3)
    return late


def _epoch_of(question: Any, server: str, port: int) -> int:
    try:
        answer = dns.query.udp(question, server, timeout=1, port=port)
        return max((int(record.strings[0].split()[1]) for found in answer.answer for record in found), default=-1)
    except (OSError, EOFError, dns.exception.DNSException, ValueError, IndexError, AttributeError):
        return -1


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    if dns is None:
        module.fail_json(msg=missing_required_lib("dnspython") + " playbooks/names.yml installs python3-dnspython.")
    p = module.params
    try:
        result = apply(Primary(p), p, module.check_mode)
    except Taken as error:
        module.fail_json(msg=str(error), taken_epoch=error.held)
    except Refused as error:
        module.fail_json(msg=str(error))
    late = []
    if result["changed"] and not module.check_mode:
        late = behind(p["others"], p["port"], p["domain"], (result["region"], result["epoch"]), p["wait_seconds"])
    if late:
        module.warn(
            f"{', '.join(late)} still serves the old records {p['wait_seconds']:g} s after the primary accepted the "
            "change, and sends clients to the old region. "
            "Check its log for zone transfers, and NOTIFY on the primary."
        )
    module.exit_json(**result, behind=late)


if __name__ == "__main__":
    main()
