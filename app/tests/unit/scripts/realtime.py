"""Requests real-time scheduling, as the given user ID if there is one.

Prints whether it was granted, whether it is in effect, and whether new threads are scheduled normally.
"""

import os
import sys
import threading

from holdfast.probe.schedule import request_realtime

if sys.argv[1:]:
    os.setuid(int(sys.argv[1]))
got, threads = request_realtime(), []
thread = threading.Thread(target=lambda: threads.append(os.sched_getscheduler(0)))
thread.start()
thread.join()
print(got, os.sched_getscheduler(0) & ~os.SCHED_RESET_ON_FORK == os.SCHED_RR, threads == [os.SCHED_OTHER])
