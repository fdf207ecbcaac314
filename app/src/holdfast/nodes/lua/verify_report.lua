#!lua flags=allow-oom
-- include _guard
-- Record that damage was found on this node. That raises an alert until a repair clears it (repair_move).
-- KEYS[1]: guard. Returns {'OK'}.
local refusal = guard_refusal()
if refusal then return refusal end
if not redis.call('HGET', KEYS[1], 'damaged') then redis.call('HSET', KEYS[1], 'damaged', '1') end
return {'OK'}
