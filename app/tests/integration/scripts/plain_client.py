"""A minimal baseline client: 200 sequential requests per second on one connection, without logging.

Prints its CPU use as a fraction of one core.
"""

import http.client
import resource
import ssl
import sys
import time

scheme, host, port, ca = sys.argv[1:]
if scheme == "https":
    tls = ssl.create_default_context(cafile=ca)
    made = http.client.HTTPSConnection(host, int(port), context=tls)
else:
    made = http.client.HTTPConnection(host, int(port))


def spent():
    used = resource.getrusage(resource.RUSAGE_SELF)
    return used.ru_utime + used.ru_stime


begun, before = time.monotonic(), spent()
for i in range(1200):
    time.sleep(max(0.0, begun + i / 200 - time.monotonic()))
    made.request("POST", f"/write/k{i}", body=b"x" * 16, headers={"Authorization": "Bearer t"})
    made.getresponse().read()
print((spent() - before) / (time.monotonic() - begun))
