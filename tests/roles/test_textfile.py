"""Prometheus can read what holdfast_textfile writes. test_drill_metrics.py covers atomicity and a full disk."""

import os

from holdfast_textfile import header, sample, write
from prometheus_client.parser import text_string_to_metric_families


def test_the_file_is_readable_with_any_label_value_and_umask(tmp_path):
    path, label = tmp_path / "a.prom", 'a"b\\n\nü'
    umask = os.umask(0o077)
    try:
        write(path, header("age", "The age.") + sample("age", 1.6, name=label, zone=1) + sample("age", 3))
    finally:
        os.umask(umask)
    [family] = text_string_to_metric_families(path.read_text())
    assert [(each.labels, each.value) for each in family.samples] == [({"name": label, "zone": "1"}, 2), ({}, 3)]
    assert family.type == "gauge" and path.stat().st_mode & 0o777 == 0o644
