"""A TCP proxy that adds latency on 127.0.0.1. Run it as ``distance.py ROUND_TRIP_MS PORT...``.

Prints one line of JSON with the proxy port for each PORT and the measured round trip. Timer delays make that longer
than ROUND_TRIP_MS.
"""

from __future__ import annotations

import json
import signal
import socket
import sys
import time
from pathlib import Path
from statistics import median

sys.path.append(str(Path(__file__).resolve().parents[2]))
from tests.support.delay_proxy import Proxies


def main() -> None:
    proxies = Proxies()

    def delayed(port: int) -> int:
        path = proxies.path(port)
        path.delay = float(sys.argv[1]) / 2000
        return int(path.port)

    with (
        socket.create_server(("127.0.0.1", 0)) as listener,
        socket.create_connection(("127.0.0.1", delayed(listener.getsockname()[1]))) as near,
        listener.accept()[0] as far,
    ):
        samples = []
        for _ in range(15):
            start = time.perf_counter()
            near.sendall(b".")
            far.sendall(far.recv(1))
            near.recv(1)
            samples.append(time.perf_counter() - start)
    ports = [delayed(int(port)) for port in sys.argv[2:]]
    print(json.dumps({"ports": ports, "round_trip_ms": median(samples) * 1000}), flush=True)
    signal.pause()


if __name__ == "__main__":
    main()
