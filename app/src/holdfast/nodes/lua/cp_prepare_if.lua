#!lua flags=allow-oom
-- include _guard
-- include _clock
-- include _kind
-- The prepare phase of one or more fast ballots (cp/fast_ballot.py). KEYS: guard, CP state, registers.
-- ARGV[7...], per register: a ballot and a version. The ballot is promised if the register is a value with that version
-- and no open promise, and the ballot is above its tag and the node's floor. Unlike cp_prepare, this never creates a
-- key, so it needs neither the index nor a memory check.
-- Returns {'OK', then per register: tag, kind, value, the promise now held, the floor, clock in ms}.
-- The tag 'LATER' means that nothing was promised, because the reply is large; request that register separately.
local refusal = guard_refusal()
if refusal then return refusal end
local floor, now = redis.call('HGET', KEYS[2], 'floor') or '', now_ms()
local out, n, bytes = {'OK'}, 1, 0
for i = 3, #KEYS do
  local ballot, version = ARGV[2 * i + 1], ARGV[2 * i + 2]
  local r = bytes > 262144 and {'LATER'} or redis.call('HMGET', KEYS[i], 't', 'k', 'v', 'p')
  local tag, kind, value, promise = r[1] or '', r[2] or '', r[3] or '', r[4] or ''
  if is_value(kind) and value_version(kind, tag) == version and promise <= tag and ballot > tag and ballot > floor then
    redis.call('HSET', KEYS[i], 'p', ballot)
    promise = ballot
  end
  out[n + 1], out[n + 2], out[n + 3], out[n + 4], out[n + 5], out[n + 6] = tag, kind, value, promise, floor, now
  n, bytes = n + 6, bytes + #value
end
return out
