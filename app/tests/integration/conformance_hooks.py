"""Hooks for schemathesis.

They make its valid requests obey two cross-parameter rules that OpenAPI cannot express (test_kv.py tests those rules),
and check that only conditional requests get a 412.
"""

import schemathesis


@schemathesis.hook
def before_call(_context, case, **_options):
    if not case.meta.generation.mode.is_positive:
        return
    for name in ("If-Match", "If-None-Match"):
        # Schemathesis's coverage phase sends "0" as a placeholder, although the header's pattern forbids it.
        if case.headers.get(name) == "0":
            case.headers[name] = "*"
    if case.method in ("PUT", "DELETE") and "If-Match" in case.headers:
        case.headers.pop("If-None-Match", None)
    if case.query.get("after") and case.query.get("prefix"):
        case.query["prefix"] = case.query["after"][:1]


@schemathesis.check
def only_a_condition_can_fail(_context, response, _case):
    sent = {name.lower() for name in response.request.headers}
    assert response.status_code != 412 or sent & {"if-match", "if-none-match"}, "412 without a condition"
