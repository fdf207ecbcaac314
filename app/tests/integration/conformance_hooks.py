"""For schemathesis: the two rules between parameters that OpenAPI cannot state. test_kv.py checks their refusals."""

import schemathesis


@schemathesis.hook
def before_call(_context, case, **_options):
    if not case.meta.generation.mode.is_positive:
        return
    if case.method in ("PUT", "DELETE") and "If-Match" in case.headers:
        case.headers.pop("If-None-Match", None)
    if case.query.get("after") and case.query.get("prefix"):
        case.query["prefix"] = case.query["after"][:1]
