#!lua flags=allow-oom
-- include _guard
-- Set the automatic failover switch (nodes/switch.py). KEYS[1] guard. ARGV[7]: 'on' or 'off'; ARGV[8]: its term. A command
-- that was delayed past a later term changes nothing. Returns {'OK'} or {'LATE'}.
local refusal = guard_refusal()
if refusal then return refusal end
local term = string.match(redis.call('HGET', KEYS[1], 'failover') or '', ' (%d+) ')
if tonumber(term or '0') > tonumber(ARGV[8]) then return {'LATE'} end
redis.call('HSET', KEYS[1], 'failover', ARGV[7] .. ' ' .. ARGV[8] .. ' ' .. ARGV[5])
return {'OK'}
