"""`bin/lab`: five hosts as containers on this machine."""
