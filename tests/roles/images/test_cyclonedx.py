"""The SBOM has valid package URLs and is reproducible."""

from holdfast_ops.rollout import cyclonedx

LINES = [
    "deb\tzlib1g\t1:1.3.dfsg+really1.3.1-1\tamd64",
    "python\tprometheus_client\t0.22.1",
    "pending\tzlib1g\t1\t2",
    "below\tzlib1g\t1\t2",
]


def test_packages_have_urls():
    urls = [component["purl"] for component in cyclonedx.cyclonedx(LINES, "app", "sha256:1")["components"]]
    assert urls == [
        "pkg:deb/debian/zlib1g@1%3A1.3.dfsg%2Breally1.3.1-1?arch=amd64",
        "pkg:pypi/prometheus-client@0.22.1",
    ]


def test_the_same_image_gives_the_same_sbom():
    first = cyclonedx.cyclonedx(LINES, "app", "sha256:1")
    assert first == cyclonedx.cyclonedx(list(reversed(LINES)), "app", "sha256:1")
    assert first["serialNumber"] != cyclonedx.cyclonedx(LINES, "app", "sha256:2")["serialNumber"]
