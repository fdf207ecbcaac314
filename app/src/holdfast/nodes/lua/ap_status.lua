#!lua flags=allow-oom
-- include _fields
-- Read a node's AP replication status. Unguarded; the caller checks the returned guard.
-- KEYS: guard, AP state, peers, parked, outbox. Returns {'OK', {guard's fields}, clock in ms, last sequence,
-- number of parked entries, outbox length, {origin, 'incarnation sequence caught-up-ms', ...}}.
local g = guard_fields()
local t = redis.call('TIME')
local now = string.format('%d', tonumber(t[1]) * 1000 + math.floor(tonumber(t[2]) / 1000))
return {'OK', g, now, redis.call('HGET', KEYS[2], 'seq') or '0', tostring(redis.call('HLEN', KEYS[4])),
  tostring(redis.call('XLEN', KEYS[5])), redis.call('HGETALL', KEYS[3])}
