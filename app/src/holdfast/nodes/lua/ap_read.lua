#!lua flags=allow-oom
-- include _guard
-- include _clock
-- include _kind
-- include _session
-- AP read. KEYS: guard, value, AP state, peers, parked. With a session, KEYS[6] is its record and ARGV[7] its TTL in
-- ms.
-- Returns {'OK', version ('' if never written), kind, value, this node's clock in ms, its last sequence number,
-- {origin, 'incarnation sequence caught-up-ms', ...}, number of parked entries, 1 if the session was renewed, the
-- session's fields}.
-- An expired value is reported as a tombstone, but none is stored: it could overwrite a renewal made in another zone.
local refusal = guard_refusal()
if refusal then return refusal end
local r = redis.call('HMGET', KEYS[2], 'ver', 'k', 'v')
local now = now_ms()
if expired(r[2], now) then r[2], r[3] = 'd', '' end
return {'OK', r[1] or '', r[2] or '', r[3] or '', string.format('%d', now), redis.call('HGET', KEYS[3], 'seq') or '0',
  redis.call('HGETALL', KEYS[4]), redis.call('HLEN', KEYS[5]),
  KEYS[6] and prolong_session(KEYS[6], ARGV[7]) or 0, KEYS[6] and redis.call('HGETALL', KEYS[6]) or {}}
