"""Once imported, records how much of each file has been fsynced, in the file `synced` beside this one."""

import os
from pathlib import Path


def fsync(descriptor, real=os.fsync):
    size = os.fstat(descriptor).st_size
    real(descriptor)
    with Path(__file__).with_name("synced").open("a") as record:
        print(os.readlink(f"/proc/self/fd/{descriptor}"), size, file=record)


os.fsync = fsync
