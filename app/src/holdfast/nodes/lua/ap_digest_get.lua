#!lua flags=allow-oom
-- Divergence check: read a node's stored digests. Unguarded; the caller checks the returned guard.
-- KEYS: guard, digests. Returns {'OK', {guard's seven fields}, {cycle, digest, ...}}.
local g = redis.call('HMGET', KEYS[1], 'state', 'region', 'node', 'region_epoch', 'membership_epoch', 'incarnation', 'nodes')
for i = 1, 7 do
  if not g[i] then g[i] = '' end
end
return {'OK', g, redis.call('HGETALL', KEYS[2])}
