#!lua flags=allow-oom
-- include _guard
-- Store the node's clock as a heartbeat, to measure its replica's lag. KEYS: guard, heartbeat.
-- ARGV[7]: the minimum interval in ms, since several processes call this. Returns {'OK', Unix time in ms}.
local refusal = guard_refusal()
if refusal then return refusal end
local t = redis.call('TIME')
local now = tonumber(t[1]) * 1000 + math.floor(tonumber(t[2]) / 1000)
local last = tonumber(redis.call('GET', KEYS[2]) or '0')
if now < last or now - last >= tonumber(ARGV[7]) then
  redis.call('SET', KEYS[2], string.format('%d', now))
end
return {'OK', string.format('%d', now)}
