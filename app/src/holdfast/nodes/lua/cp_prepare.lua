#!lua flags=allow-oom
-- include _guard
-- include _clock
-- include _index
-- include _room
-- Phase 1 of a ballot (cp/ballot.py). KEYS: guard, CP state, register. ARGV[7]: the ballot, which becomes the register's promise
-- if it is above its tag, its promise and the node's floor. On a full node a promise gets the room of a tombstone, so that keys
-- still expire and conditional deletes work.
-- Returns {'OK', tag, kind, value, the largest of those three as they were, floor, clock in ms}; no value if it is refused.
local refusal = guard_refusal()
if refusal then return refusal end
local r = redis.call('HMGET', KEYS[3], 't', 'k', 'p')
local floor = redis.call('HGET', KEYS[2], 'floor') or ''
local top = r[1] or ''
if r[3] and r[3] > top then top = r[3] end
if floor > top then top = floor end
if ARGV[7] > top then
  if not r[3] and not room_for('d', KEYS[3]) then return out_of_memory() end
  if not r[1] then index_add(KEYS[3]) end
  redis.call('HSET', KEYS[3], 'p', ARGV[7])
end
return {'OK', r[1] or '', r[2] or '', ARGV[7] >= top and redis.call('HGET', KEYS[3], 'v') or '', top, floor, now_ms()}
