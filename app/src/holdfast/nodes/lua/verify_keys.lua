#!lua flags=allow-oom
-- include _guard
-- One page of CP keys. KEYS[1]: guard. ARGV[7..9]: the run id for which the cursor is valid, SCAN cursor, COUNT.
-- Returns {'OK', next cursor, {Redis key, ...}} or {'CHANGED'}.
local refusal = guard_refusal()
if refusal then return refusal end
if run_id() ~= ARGV[7] then return {'CHANGED'} end
return {'OK', unpack(redis.call('SCAN', ARGV[8], 'MATCH', 'cp:*', 'COUNT', ARGV[9]))}
