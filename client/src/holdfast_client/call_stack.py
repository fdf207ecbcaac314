"""Tells whether a thread has moved on to another task, as the threads of a pool do.

Python has no notion of a task that all pools share. But every pool runs its tasks from one call in a loop, whereas a
function that acquires a lock and later renews it does so from two different calls.
"""

import inspect
from types import FrameType

#: The running functions, innermost first, each with the instruction that it is at.
Stack = dict[FrameType, int]


def capture() -> Stack:
    """The caller's stack. It keeps the local variables of those functions alive, so drop it as soon as possible."""
    stack, frame = {}, inspect.currentframe()
    while frame and (frame := frame.f_back):
        if frame.f_globals.get("__package__") != __package__:
            stack[frame] = frame.f_lasti
    return stack


def in_another_task(earlier: Stack) -> bool:
    """Whether the innermost function of `earlier` that still runs in this thread is repeating the same call."""
    for frame, instruction in capture().items():
        if frame in earlier:
            return earlier[frame] == instruction
    return True
