#!lua flags=allow-oom
-- include _guard
-- include _session
-- Read a session's record on its home node, and renew its TTL if due. KEYS: guard, session. ARGV[7]: the TTL in ms.
-- Returns {'OK', this node's clock in ms, 1 if renewed, {field, value, ...}}. An unknown or expired session has no
-- fields.
local refusal = guard_refusal()
if refusal then return refusal end
local t = redis.call('TIME')
local now = string.format('%d', tonumber(t[1]) * 1000 + math.floor(tonumber(t[2]) / 1000))
return {'OK', now, prolong_session(KEYS[2], ARGV[7]), redis.call('HGETALL', KEYS[2])}
