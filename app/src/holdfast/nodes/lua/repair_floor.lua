#!lua flags=allow-oom
-- include _guard
-- include _damage
-- Repair, on the target: raise its garbage collection floor to that of the other nodes. KEYS: guard, CP state.
-- ARGV[7]: the floor, a tag, or '' for none. A damaged floor, given or held, is replaced. Returns {'OK'}.
local refusal = guard_refusal()
if refusal then return refusal end
local held = redis.call('HGET', KEYS[2], 'floor') or ''
local floor, given = sound_floor(held, ARGV[3]), sound_floor(ARGV[7], ARGV[3])
if given > floor then floor = given end
if floor ~= held then redis.call('HSET', KEYS[2], 'floor', floor) end
return {'OK'}
