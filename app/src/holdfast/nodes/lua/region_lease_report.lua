#!lua flags=allow-oom
-- include _guard
-- Record whether the calling worker has a witness lease (region/detection.py). The guard's field no_lease, '<first ms>
-- <last ms>', is the period in which only workers without a lease have reported.
-- KEYS[1]: guard. ARGV[7]: '1' if the caller has a lease, which deletes the field.
-- ARGV[8]: a gap of more than this many ms between reports starts a new period. Returns {'OK'}.
local refusal = guard_refusal()
if refusal then return refusal end
if ARGV[7] == '1' then
  redis.call('HDEL', KEYS[1], 'no_lease')
  return {'OK'}
end
local t = redis.call('TIME')
local now = tonumber(t[1]) * 1000 + math.floor(tonumber(t[2]) / 1000)
local first, last = string.match(redis.call('HGET', KEYS[1], 'no_lease') or '', '^(%d+) (%d+)$')
if not first or now < tonumber(last) or now - tonumber(last) > tonumber(ARGV[8]) then first = now end
redis.call('HSET', KEYS[1], 'no_lease', string.format('%d %d', first, now))
return {'OK'}
