#!lua
-- include _guard
-- Rate limits: store this process's counts and return the other processes'. KEYS: guard, then one key per counter.
-- ARGV[7...], per counter: this process's field, its count, TTL in ms. The larger count is kept, so resending is
-- idempotent. The guard check keeps counters off non-members, so an empty node stays empty.
-- Returns {'OK', then per counter the sum of all other fields}.
local refusal = guard_refusal()
if refusal then return refusal end
local out = {'OK'}
for i = 2, #KEYS do
  local at = 1 + 3 * i
  local field, mine, ttl = ARGV[at], tonumber(ARGV[at + 1]), ARGV[at + 2]
  local held = tonumber(redis.call('HGET', KEYS[i], field) or '')
  if not held or held < mine then
    redis.call('HSET', KEYS[i], field, ARGV[at + 1])
    if not held then redis.call('PEXPIRE', KEYS[i], ttl) end
  end
  local others, all = 0, redis.call('HGETALL', KEYS[i])
  for f = 1, #all, 2 do
    if all[f] ~= field then others = others + tonumber(all[f + 1]) end
  end
  out[#out + 1] = others
end
return out
