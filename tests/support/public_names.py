"""Prints this tree's public names in the format of tests/policy/released_names.yml.

It patches argparse, so run it as a script.
"""

import argparse
import inspect
import json
import re
import subprocess
import sys
import tempfile
from collections import UserDict
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any
from unittest import mock

import yaml

ROOT = Path(__file__).resolve().parents[2]
#: Pairs of a scope, such as a command or a role, and the names in it.
Names = Iterator[tuple[str, Iterable[str]]]


def load(path: Path) -> Any:
    return yaml.load(path.read_text(), yaml.CSafeLoader) or {}


def parser_of(main: Callable[..., object], *arguments: object, prog: str = "") -> argparse.ArgumentParser:
    """Capture a command's argument parser: run `main`, and interrupt it when a parser whose name ends with `prog`
    starts parsing.
    """
    parse = argparse.ArgumentParser.parse_known_args

    def intercept(parser: argparse.ArgumentParser, *rest: Any) -> Any:
        if parser.prog.endswith(prog) and len(parser._actions) > 1:
            raise GeneratorExit(parser)  # a BaseException, so the command's `except Exception` does not catch it
        return parse(parser, *rest)

    try:
        with mock.patch.object(argparse.ArgumentParser, "parse_known_args", intercept):
            main(*arguments)
    except GeneratorExit as stop:
        return stop.args[0]
    raise AssertionError(f"{main} parsed no arguments")


def options(command: str, parser: argparse.ArgumentParser) -> Names:
    for action in parser._actions:
        yield command, set(action.option_strings) - {"-h", "--help"}
        for choice in action.choices or ():
            yield command, [f"{option}={choice}" for option in action.option_strings] or [choice]
        if isinstance(action, argparse._SubParsersAction):
            for name, subparser in action.choices.items():
                yield from options(f"{command} {name}", subparser)


def commands() -> Names:
    from holdfast import cli
    from holdfast_cli.deploy import main as deploy
    from holdfast_cli.deploy import site, tokens
    from holdfast_cli.dev import drills
    from holdfast_cli.lab import main as lab
    from holdfast_client import command as client

    yield from options("holdfast", parser_of(cli.main, ["--help"]))
    yield from options("holdfast-client", parser_of(client.main, ["--help"]))
    yield from options("bin/lab", parser_of(lab.main, ["status", "--help"], ""))
    yield from options("bin/drills", parser_of(drills.main, ["--help"], ""))
    yield from options("holdfast-deploy site", parser_of(site.understood, []))
    yield from options("holdfast-deploy token", parser_of(tokens.main, "", ["--help"]))
    for name in ("", "init", "upkeep", "report", "move-state", "kit", "fetch-inventory"):
        sys.argv[1:] = [*name.split(), "--help"]
        yield from options(f"holdfast-deploy {name}".strip(), parser_of(deploy.main, prog=name))


def files() -> Names:
    for folder, pattern in (("bin", "*"), ("playbooks", "*.yml"), ("runbooks", "[!_]*.yml")):
        yield folder, (path.stem for path in (ROOT / folder).glob(pattern) if path.is_file())


def runbook_arguments() -> Names:
    for path in ROOT.glob("runbooks/[!_]*.yml"):
        described = subprocess.check_output([sys.executable, ROOT / "bin/holdfast-deploy", "run", path.stem], text=True)
        yield f"runbook {path.stem}", re.findall(r'\b([a-z_]+)(?:=|": )', described)


def variables() -> Names:
    """Yield the public Ansible names, such as entry points and variables.

    Role variables are listed without the role's prefix.
    """
    from holdfast_cli.dev.role_variables import is_internal, public_options, public_outputs

    for path in ROOT.glob("roles/[!_]*/meta/argument_specs.yml"):
        role = path.parents[1]
        for entry_point, spec in load(path)["argument_specs"].items():
            if (role / f"tasks/{entry_point}.yml").exists() and not is_internal(spec):
                yield f"role {role.name} entry points", [entry_point]
            for name, option in public_options(spec).items():
                short = name.removeprefix(f"{role.name}_")
                yield f"role {role.name}", [short, *(f"{short}.{key}" for key in option.get("options", ()))]
    for path in ROOT.glob("roles/*/meta/outputs.yml"):
        yield "role outputs", public_outputs(path.parents[1])
    for path in ROOT.glob("playbooks/group_vars/*.yml"):
        yield "inventory", load(path)


def settings() -> Names:
    """The environment variables that the service looks up while it loads a valid configuration."""
    from holdfast import settings

    read = set()

    class Environment(UserDict[str, str]):
        def __getitem__(self, name: str) -> str:
            read.add(name)
            return self.data[name]

        def __contains__(self, name: object) -> bool:
            read.add(name)
            return name in self.data

    with tempfile.TemporaryDirectory() as secrets:
        for name in ("secret_key", "redis_password"):
            Path(secrets, name).write_text("0123456789abcdef" * 2)
        Path(secrets, "api_tokens").write_text(json.dumps([{"name": "ops", "role": "admin", "sha256": "a" * 64}]))
        environment = Environment(
            APP_MODE="cp", REGION="east", ZONE="a", NODES="n=a:1", LOCAL_NODES="n", SECRETS_DIR=secrets
        )
        environment.update(PEER_REGION="west", PEER_NODES="n=b:1", WITNESS="c:1")
        environment.update({f"REDIS_TLS_{part}_FILE": __file__ for part in ("CA", "CERT", "KEY")})
        settings.load(environment)
        settings.load_agent(environment)
    yield "settings", read


def routes() -> Names:
    """Yield the HTTP API's names from the OpenAPI document.

    test_openapi_conformance.py checks that document against the service.
    """
    from holdfast.errors import ALL_ERRORS
    from holdfast.server.openapi import document

    yield "error codes", (f"{error.code}={error.status}" for error in ALL_ERRORS)
    for mode in ("cp", "ap"):
        spec = document(mode, 2, tfstate=True)
        for path, methods in spec["paths"].items():
            shared = methods.get("parameters", [])
            for method in methods.keys() - {"parameters"}:
                parameters = shared + methods[method].get("parameters", [])
                yield (
                    f"route {path}",
                    [
                        method.upper(),
                        *(f"{method.upper()}.{each['name']}" for each in parameters if each["in"] != "path"),
                    ],
                )
        for name, schema in spec["components"]["schemas"].items():
            yield f"schema {name}", schema.get("properties", ())


def telemetry() -> Names:
    """Yield metric and event names by searching the source, since most events occur only during faults.

    May include false matches.
    """
    for path in [*ROOT.glob("app/src/**/*.py"), *ROOT.glob("roles/*/files/holdfast-*")]:
        # `holdfast health` and `holdfast slow` read metrics, but define none
        if path.parent.name in ("health", "slow"):
            continue
        text = path.read_text()
        # Match a metric only where it is defined: before its help text, or in an assignment.
        yield "metrics", re.findall(r'"([a-z]+_[a-z_]+)"[,:]\s+(?:\(\s+)?(?:text|f?"[^"\n]* )', text)
        yield "metrics", re.findall(r'(?m)^\s*\w+ = "([a-z]+_[a-z_]+)"$', text)
        if not path.suffix:  # host scripts never read metrics, so any metric name in one is a definition
            yield "metrics", re.findall(r'"(holdfast_\w+)"', text)
        yield "events", re.findall(r'"([A-Z][A-Z_]+)"', text)
        yield "events", (mode + suffix for suffix in re.findall(r'f"\{\w+\}(_[A-Z_]+)"', text) for mode in ("CP", "AP"))
    rules = [rule for group in load(ROOT / "roles/monitoring/files/rules.yml")["groups"] for rule in group["rules"]]
    yield "alerts", (rule["alert"] for rule in rules if "alert" in rule)
    yield "recording rules", (rule["record"] for rule in rules if "record" in rule)


def client() -> Names:
    """Yield the Python client's classes, bases, attributes and parameters.

    `put.1.key` means that `key` is parameter 1 of `put`.
    """
    import holdfast_client

    unconnected = holdfast_client.Client("http://127.0.0.1:1", "token")
    for instance in (unconnected, unconnected.lock("key", 1), holdfast_client.HoldfastError("")):
        yield f"client {type(instance).__name__}", (name for name in vars(instance) if not name.startswith("_"))
    for name in holdfast_client.__all__:
        kind = getattr(holdfast_client, name)
        yield f"client {name}", (base.__name__ for base in kind.__mro__ if base.__name__ in holdfast_client.__all__)
        for member, value in inspect.getmembers(kind):
            if member in ("__init__", "__enter__") or not (member.startswith("_") or hasattr(Exception, member)):
                yield f"client {name}", [member]
                if inspect.isfunction(value):
                    yield f"client {name}", (f"{member}.{each}" for each in parameters(value))


def parameters(method: Callable[..., object]) -> Iterator[str]:
    for position, each in enumerate(inspect.signature(method).parameters.values()):
        if position:
            yield each.name if each.kind is each.KEYWORD_ONLY else f"{position}.{each.name}"


def dump(sources: Iterable[Callable[[], Names]]) -> str:
    found: dict[str, set[str]] = {}
    for source in sources:
        for scope, names in source():
            found.setdefault(scope, set()).update(names)
    return yaml.safe_dump({scope: " ".join(sorted(names)) for scope, names in found.items() if names}, width=120)


if __name__ == "__main__":
    print(dump([commands, files, runbook_arguments, variables, settings, routes, telemetry, client]), end="")
