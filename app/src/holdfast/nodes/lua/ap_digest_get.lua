#!lua flags=allow-oom
-- include _fields
-- Divergence check: read a node's stored digests. Unguarded; the caller checks the returned guard.
-- KEYS: guard, digests. Returns {'OK', {guard's fields}, {cycle, digest, ...}}.
local g = guard_fields()
return {'OK', g, redis.call('HGETALL', KEYS[2])}
