"""A cheap lock for hot critical sections. Never block while holding it.

In the server's workers, threads are greenlets, and gevent's lock would cost more than the section itself. This is the
interpreter's native lock, which excludes real threads. Greenlets need no lock, as they switch only when blocking.
"""

from _thread import RLock as BriefLock

__all__ = ["BriefLock"]
