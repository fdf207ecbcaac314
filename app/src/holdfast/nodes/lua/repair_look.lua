#!lua flags=allow-oom
-- include _fields
-- include _clock
-- include _trust
-- Read a node's state for `holdfast repair`. KEYS: guard, lease, CP state. Declared as writing, so replicas refuse.
-- Returns {'OK', {guard's fields}, number of keys other than the guard and the lease, the server's run id, the
-- floor of CP collection ('' for none), the guard's history ('' for none), '1' if it was marked for a promotion and never
-- promoted (region_move), the last batch of CP collection, 1 if it awaits verification, 1 if that is running,
-- the field `accepted` (verify_mark) or nil}.
local g = guard_fields()
local others = redis.call('DBSIZE') - redis.call('EXISTS', KEYS[1], KEYS[2])
local lease = string.match(redis.call('HGET', KEYS[1], 'verifier') or '', '^' .. run_id() .. ' %S+ (%d+)$')
return {'OK', g, others, run_id(),
  redis.call('HGET', KEYS[3], 'floor') or '', redis.call('HGET', KEYS[1], 'history') or '',
  redis.call('HGET', KEYS[1], 'marked') or '', redis.call('HGET', KEYS[3], 'batch') or '',
  unverified(g[1]) and 1 or 0, tonumber(lease or '0') > now_ms() and 1 or 0, redis.call('HGET', KEYS[1], 'accepted')}
