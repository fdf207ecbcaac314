#!lua flags=allow-oom
-- include _guard
-- include _damage
-- Replace the collection state of a node that is out of the quorum. Unlike repair_floor, this may lower the floor.
-- KEYS: guard, CP state. ARGV[7..9]: run id, floor ('' for none), a new batch ID. Returns {'OK'} or {'CHANGED'}.
local refusal = guard_refusal()
if refusal then return refusal end
if run_id() ~= ARGV[7] then return {'CHANGED'} end
redis.call('HDEL', KEYS[2], 'floor', 'locked')
if ARGV[8] ~= '' then redis.call('HSET', KEYS[2], 'floor', sound_floor(ARGV[8], ARGV[3]), 'batch', ARGV[9]) end
return {'OK'}
