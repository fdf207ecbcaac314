"""Runs `holdfast` with a replicator whose scheduled comparison is always due."""

from holdfast import cli
from holdfast.repair import verifier

verifier.COMPARE_EVERY_SEC = verifier.COMPARE_CHECK_SEC = 0.2
cli.main()
