#!/bin/sh
# Sets the clock in db_g2's container three seconds ahead, with a preloaded library.
set -e
apt-get update --quiet
apt-get install --yes --quiet --no-install-recommends tcc libc6-dev
docker stop db_g2
top=$(docker inspect --format '{{.GraphDriver.Data.UpperDir}}' db_g2)
mkdir -p "$top/etc"
cat > /tmp/clock.c << 'END'
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t clock, struct timespec *now) {
  int result = syscall(SYS_clock_gettime, clock, now);
  if (clock == CLOCK_REALTIME) now->tv_sec += 3;
  return result;
}
int gettimeofday(struct timeval *now, void *zone) {
  int result = syscall(SYS_gettimeofday, now, zone);
  now->tv_sec += 3;
  return result;
}
END
tcc -shared -o "$top/clock.so" /tmp/clock.c
echo /clock.so > "$top/etc/ld.so.preload"
docker start db_g2
