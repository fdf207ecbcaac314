"""The filter `tokens_problem`: validates an inventory's client tokens with the service's own code."""

from holdfast.errors import SettingsError
from holdfast.settings import ROLES, check_rate_limits, parse_tokens


def tokens_problem(tokens_json: str, rate_limits: object) -> str:
    """Why app_api_tokens and app_token_rate_limits cannot be deployed, or an empty string."""
    try:
        tokens = parse_tokens(tokens_json)
        if rate_limits not in ("", None):
            check_rate_limits("app_token_rate_limits", rate_limits)
    except SettingsError as error:
        return str(error).replace("secret api_tokens", "app_api_tokens")
    if {token.role for token in tokens} != set(ROLES):
        return "app_api_tokens needs a token for each of read, write and admin. See `holdfast-deploy token --help`"
    return ""


FILTERS = {"tokens_problem": tokens_problem}
