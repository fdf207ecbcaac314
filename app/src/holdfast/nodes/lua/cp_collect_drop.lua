#!lua flags=allow-oom
-- include _guard
-- include _index
-- Collection: remove registers that still hold exactly the given tag, and end the batch's lock. KEYS: guard, CP state,
-- registers. ARGV[7]: the batch; ARGV[8...]: the tag of each register. Returns {'OK', number removed}.
-- Promises up to that tag are removed too, even if the key has no register here, because the floor now rejects the same
-- ballots. Larger promises are kept.
local refusal = guard_refusal()
if refusal then return refusal end
local removed = 0
for i = 3, #KEYS do
  local r, tag = redis.call('HMGET', KEYS[i], 't', 'p'), ARGV[5 + i]
  if r[1] == tag then
    redis.call('HDEL', KEYS[i], 't', 'k', 'v')
    removed = removed + 1
  end
  if (r[1] == tag or not r[1]) and (r[2] or '') <= tag then
    if r[2] then redis.call('HDEL', KEYS[i], 'p') end
    index_remove(KEYS[i])
  end
end
if redis.call('HGET', KEYS[2], 'batch') == ARGV[7] then redis.call('HDEL', KEYS[2], 'locked') end
return {'OK', removed}
