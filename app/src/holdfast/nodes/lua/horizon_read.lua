#!lua flags=allow-oom
-- include _guard
-- include _clock
-- Read this node's replication progress, for a checkpoint (nodes/horizon.py).
-- KEYS: guard, CP state, AP state, peers, parked, the zone's lease.
-- Returns {'OK', the recorded checkpoints, clock in ms, the lease's holder, HLC, {origin, position, ...}, number of parked entries}.
local refusal = guard_refusal()
if refusal then return refusal end
return {'OK', redis.call('HGET', KEYS[2], 'checkpoints') or '[]', now_ms(), redis.call('GET', KEYS[6]) or '',
  redis.call('HGET', KEYS[3], 'hlc') or '', redis.call('HGETALL', KEYS[4]), redis.call('HLEN', KEYS[5])}
