#!lua flags=allow-oom
-- include _guard
-- Record a horizon before it is used (nodes/horizon.py). KEYS: guard, CP state. ARGV[7]: its time in ms, which only grows.
-- ARGV[8]: the checkpoints to store, a JSON list of a few kilobytes at most. It is '' except on the caller's own node.
-- Returns {'OK'}.
local refusal = guard_refusal()
if refusal then return refusal end
if tonumber(ARGV[7]) > tonumber(redis.call('HGET', KEYS[1], 'horizon_ms') or '0') then
  redis.call('HSET', KEYS[1], 'horizon_ms', ARGV[7])
end
if ARGV[8] ~= '' then redis.call('HSET', KEYS[2], 'checkpoints', ARGV[8]) end
return {'OK'}
