"""A lock for what each request passes, and where nobody waits for anything while holding it.

In the server's workers threads are greenlets, and gevent's lock costs more than such a section. The interpreter's own
keeps real threads apart. Greenlets need nothing: they change only where one waits.
"""

from _thread import RLock as BriefLock

__all__ = ["BriefLock"]
