"""What a planner returns when there is no plan."""

from typing import TypedDict


class Refusal(TypedDict):
    """Plans extend this type, so that a role can check `refusal` before it reads any other field."""

    refusal: str  # the cause and the fix; empty if the plan may run
