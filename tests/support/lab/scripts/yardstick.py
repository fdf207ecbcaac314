"""A fixed workload for one core. Time limits are multiples of its run time, so do not optimize it."""

total = 0
for number in range(30_000_000):
    total += number
