#!lua flags=allow-oom
-- include _fields
-- include _damage
-- include _room
-- include _trust
-- Read the node's guard and health. KEYS[1]: guard. Returns 'OK', and the fields of _Poll in nodes/pool.py.
-- The no-writes flag is omitted so that replicas reject this script.
local g = guard_fields()
local confirmed, failover, no_lease, verified_ms, damaged =
  unpack(redis.call('HMGET', KEYS[1], 'confirmed', 'failover', 'no_lease', 'verified_ms', 'damaged'))
local full, waiting = not has_room(0), unverified(g[1])
local failover_off = string.match(failover or '', '^off %d+ (.+)$') == g[6]
damaged = damaged or beyond(redis.call('HGET', 'holdfast:cp', 'floor'), tonumber(g[4]) or math.huge)
return {'OK', g, run_id(), confirmed or '', full and 1 or 0, failover_off and 1 or 0, no_lease and 1 or 0,
  waiting and 1 or 0, not waiting and tonumber(verified_ms) or 0, damaged and 1 or 0, free_memory}
