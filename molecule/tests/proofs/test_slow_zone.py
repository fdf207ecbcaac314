"""A zone that is starved of CPU hands its requests to the other zones, and takes them back when it recovers."""

import time
from concurrent.futures import ThreadPoolExecutor

from tests.support.lab.clients import serving_zone, wait_until_local, wait_until_ready

HOST, CONTAINERS = "lab-b1", "app_cp_1 app_cp_2 db_g2"
HANDOVER_SECONDS, FAULT_SECONDS = 15, 60


def test_no_write_fails_after_a_starved_zone_has_handed_over(lab) -> None:
    host, zone = lab.host(HOST), lab.hosts[HOST]["zone"]
    [edge] = [edge for edge in lab.edges if edge["zone"] == zone]
    wait_until_ready(lab)
    wait_until_local(lab, edge, "cp")

    def write(number: int) -> list[tuple[float, int, str]]:
        results = []
        while (sent := time.monotonic() - started) < FAULT_SECONDS:
            response = lab.client().post(f"{edge['cp']}/write/slow-zone-{number}", data="v", timeout=30)
            results.append((sent, response.status_code, serving_zone(response)))
            time.sleep(0.4)
        return results

    try:
        host.check_output(f"docker update --cpus 0.01 {CONTAINERS}")
        started = time.monotonic()
        with ThreadPoolExecutor(4) as pool:
            writes = [result for results in pool.map(write, range(4)) for result in results]
    finally:
        host.check_output(f"docker update --cpus 1 {CONTAINERS}")
    restored = time.monotonic()
    wait_until_ready(lab)
    for mode in ("cp", "ap"):
        wait_until_local(lab, edge, mode)
    print(host.run("docker logs --timestamps --since 5m edge 2>&1 | grep Handover").stdout)
    last_local = max((sent for sent, _, served in writes if served == zone), default=0)
    print(f"RESULT last local write at {last_local:.1f} s; back after {time.monotonic() - restored:.0f} s")
    late = [(status, served) for sent, status, served in writes if sent >= HANDOVER_SECONDS]
    assert len(late) > 50
    assert set(late) <= {(200, other["zone"]) for other in lab.edges if other != edge}
