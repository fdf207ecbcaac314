"""For schemathesis: keeps the requests that it takes for valid within two rules between parameters that OpenAPI cannot
state. test_kv.py checks the refusals. Also limits the 412 that the configuration accepts to conditional requests."""

import schemathesis


@schemathesis.hook
def before_call(_context, case, **_options):
    if not case.meta.generation.mode.is_positive:
        return
    for name in ("If-Match", "If-None-Match"):
        if case.headers.get(name) == "0":  # the coverage phase's filler, although the header's pattern excludes it
            case.headers[name] = "*"
    if case.method in ("PUT", "DELETE") and "If-Match" in case.headers:
        case.headers.pop("If-None-Match", None)
    if case.query.get("after") and case.query.get("prefix"):
        case.query["prefix"] = case.query["after"][:1]


@schemathesis.check
def only_a_condition_can_fail(_context, response, _case):
    sent = {name.lower() for name in response.request.headers}
    assert response.status_code != 412 or sent & {"if-match", "if-none-match"}, "412 without a condition"
