#!lua flags=allow-oom
-- include _trust
-- Compare and swap the guard, for repair. KEYS: guard, peers, CP state.
-- ARGV[1..6], ARGV[7..12]: the expected and new state, region, node, region epoch, membership epoch and incarnation. An
-- expected state of '' requires a completely empty node.
-- ARGV[13]: the region epoch at which the data was rolled back (region/adoption.py), or 0. It only grows.
-- ARGV[14]: the membership as the other nodes record it, or '' for no change.
-- ARGV[15]: the join epochs (nodes/joins.py), or '' for no change.
-- ARGV[16], optional: require that this is still the last CP collection batch, and release its lock.
-- Returns {'OK'} or {'GUARD', <actual guard>}.
--
-- Every swap clears the restore markers. Becoming *recovering* resets the AP replication positions, which forces a full
-- merge, and aborts any collection. The new incarnation becomes the batch under which the repair vouches for its
-- stores.
--
-- The process that a repair starts on, or that has settled, needs no verification (repair/verify.py), only the scheduled
-- comparison. The end of a repair clears the record of damage.
local g = redis.call('HMGET', KEYS[1], 'state', 'region', 'node', 'region_epoch', 'membership_epoch', 'incarnation')
local same = true
for i = 1, 6 do
  if not g[i] then g[i] = '' end
  if g[i] ~= ARGV[i] then same = false end
end
if ARGV[16] and ARGV[16] ~= (redis.call('HGET', KEYS[3], 'batch') or '') then same = false end
if not same or (ARGV[1] == '' and redis.call('DBSIZE') > 0) then return {'GUARD', unpack(g)} end
redis.call('HSET', KEYS[1], 'state', ARGV[7], 'region', ARGV[8], 'node', ARGV[9], 'region_epoch', ARGV[10],
  'membership_epoch', ARGV[11], 'incarnation', ARGV[12])
if ARGV[14] ~= '' then redis.call('HSET', KEYS[1], 'nodes', ARGV[14]) end
if ARGV[15] ~= '' then redis.call('HSET', KEYS[1], 'joined', ARGV[15]) end
if ARGV[16] then redis.call('HDEL', KEYS[3], 'locked') end
redis.call('HDEL', KEYS[1], 'restored_to', 'history_before', 'marked')
if tonumber(ARGV[13]) > tonumber(redis.call('HGET', KEYS[1], 'history') or '0') then redis.call('HSET', KEYS[1], 'history', ARGV[13]) end
if ARGV[7] == 'recovering' or g[1] == 'promoted' then
  redis.call('HSET', KEYS[1], 'verified', run_id())
  redis.call('HDEL', KEYS[1], 'verified_ms', 'verifier', 'accepted')
end
if g[1] == 'recovering' and ARGV[7] == 'member' then redis.call('HDEL', KEYS[1], 'damaged') end
if ARGV[7] == 'recovering' then
  local peers = redis.call('HGETALL', KEYS[2])
  for i = 1, #peers, 2 do redis.call('HDEL', KEYS[2], peers[i]) end
  redis.call('HSET', KEYS[3], 'batch', ARGV[12])
  redis.call('HDEL', KEYS[3], 'locked')
end
return {'OK'}
