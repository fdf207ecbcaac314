"""Queries `servers` for the epoch, cp and ap records of `domain`.

A server that does not answer is a result, not an error.

Returns `answers`, with these keys for each server: server, answers (whether it answered every query), region, epoch,
cp, ap and problem.

The control machine builds and parses the messages, and the host only sends them, with the module dns_failover_exchange.
New hosts and those deployed by 0.2.0 have no dnspython, and a failover must not depend on a package mirror.
"""

from typing import Any

import dns.exception
import dns.message
import dns.rcode
from ansible.plugins.action import ActionBase

QUESTIONS = [("epoch", "TXT"), ("cp", "A"), ("cp", "AAAA"), ("ap", "A"), ("ap", "AAAA")]


def parse(domain: str, server: str, responses: list[str], problem: str) -> dict[str, Any]:
    result: dict[str, Any] = {"server": server, "answers": False, "region": "", "epoch": -1, "cp": [], "ap": []}
    try:
        for (label, kind), packet in zip(QUESTIONS, responses, strict=False):
            response = dns.message.from_wire(bytes.fromhex(packet))
            if response.rcode():
                return result | {"problem": f"{dns.rcode.to_text(response.rcode())} for {label}.{domain}"}
            records = [record for rrset in response.answer if rrset.rdtype.name == kind for record in rrset]
            if label == "epoch":
                [(region, epoch)] = (record.strings[0].decode().split(" ") for record in records)
                result |= {"region": region, "epoch": int(epoch)}
            else:
                result[label] += sorted(record.address for record in records)
    except dns.exception.DNSException:
        problem = "malformed response"
    except ValueError:
        problem = f"epoch.{domain} holds no region and epoch"
    return result | {"answers": not problem, "problem": problem}


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        arguments = dict(self._task.args)
        domain = arguments.pop("domain")
        try:
            arguments["queries"] = [
                dns.message.make_query(f"{label}.{domain}", kind, flags=0).to_wire().hex() for label, kind in QUESTIONS
            ]
        except dns.exception.DNSException as error:
            return {"failed": True, "msg": f"{domain} is not a valid domain: {error} Correct dns_failover_domain."}
        result: dict[str, Any] = self._execute_module(
            module_name="dns_failover_exchange", module_args=arguments, task_vars=task_vars
        )
        if "exchanges" in result:
            result["answers"] = [parse(domain, **exchange) for exchange in result.pop("exchanges")]
        return result
