#!lua flags=allow-oom
-- Compare and swap the guard, for `holdfast region`. Declared as writing, so it runs only on a primary.
-- KEYS: guard, peers, CP state, the replicator's lease, the collector's lease, heartbeat.
-- ARGV[1..6], ARGV[7..12]: the expected and new state, region, node, region epoch, membership epoch and incarnation.
-- ARGV[13]: the expected run id. ARGV[14]: '1' to mark that process as confirmed. ARGV[15]: a reason, for operators.
-- ARGV[16]: the epoch at which the whole region's data was rolled back, or '' for no change. history_before keeps the
-- old value until the node is *promoted*.
-- ARGV[17]: a deadline in ms on this node's clock, or ''. It stops a paused caller or node from acting on stale state.
-- ARGV[18]: the membership, or '' for no change. ARGV[19], optional: a switchover offer (region/switchover.py).
-- Returns {'OK'}, {'CHANGED'} for a different run id, {'LATE'}, or {'GUARD', <actual guard>}.
--
-- Becoming *recovering* resets the AP replication positions, aborts any collection (as in repair_move) and expires the
-- inherited leases. For the other region's data, it saves the last replicated heartbeat in copied_ms (every earlier
-- write of the primary is present) and the epoch in promoted_epoch. Adopting this region's own data leaves those two
-- alone, and saves the heartbeat in adopted_ms. The node stays `marked` until it is *promoted*. If the others proceed
-- without it, its data is abandoned and must not be merged by a repair.
--
-- Becoming *fenced* saves the previous state and epoch in fenced_from and fenced_epoch, for `region unfence`.
-- fenced_epoch survives an unfence, because it shows whether the remaining nodes were behind.
local g = redis.call('HMGET', KEYS[1], 'state', 'region', 'node', 'region_epoch', 'membership_epoch', 'incarnation')
local same = true
for i = 1, 6 do
  if not g[i] then g[i] = '' end
  if g[i] ~= ARGV[i] then same = false end
end
if not same then return {'GUARD', unpack(g)} end
local run_id = string.match(redis.call('INFO', 'server'), 'run_id:(%x+)')
if run_id ~= ARGV[13] then return {'CHANGED'} end
local t = redis.call('TIME')
if ARGV[17] ~= '' and tonumber(t[1]) * 1000 + math.floor(tonumber(t[2]) / 1000) > tonumber(ARGV[17]) then return {'LATE'} end
redis.call('HSET', KEYS[1], 'state', ARGV[7], 'region', ARGV[8], 'node', ARGV[9], 'region_epoch', ARGV[10],
  'membership_epoch', ARGV[11], 'incarnation', ARGV[12])
redis.call('HSET', KEYS[1], 'reason', ARGV[15])
if (ARGV[18] or '') ~= '' then redis.call('HSET', KEYS[1], 'nodes', ARGV[18]) end
if (ARGV[19] or '') ~= '' then redis.call('HSET', KEYS[1], 'switchover', ARGV[19]) end
if ARGV[14] == '1' then redis.call('HSET', KEYS[1], 'confirmed', run_id) end
if ARGV[16] ~= '' then
  local before = redis.call('HGET', KEYS[1], 'history_before') or redis.call('HGET', KEYS[1], 'history') or '0'
  redis.call('HSET', KEYS[1], 'history', ARGV[16], 'history_before', before)
end
if ARGV[7] == 'promoted' then redis.call('HDEL', KEYS[1], 'restored_to', 'history_before', 'marked') end
if ARGV[7] == 'fenced' and g[1] ~= 'fenced' then
  redis.call('HSET', KEYS[1], 'fenced_from', g[1], 'fenced_epoch', g[4])
elseif ARGV[7] ~= 'fenced' then
  redis.call('HDEL', KEYS[1], 'fenced_from')
  if ARGV[10] ~= g[4] or ARGV[12] ~= g[6] then redis.call('HDEL', KEYS[1], 'fenced_epoch') end
end
if ARGV[7] == 'recovering' and ARGV[12] ~= g[6] then
  local peers = redis.call('HGETALL', KEYS[2])
  for i = 1, #peers, 2 do redis.call('HDEL', KEYS[2], peers[i]) end
  redis.call('HSET', KEYS[1], 'marked', '1')
  redis.call('HSET', KEYS[3], 'batch', ARGV[12])
  redis.call('HDEL', KEYS[3], 'locked')
  redis.call('PEXPIRE', KEYS[4], 1)
  redis.call('PEXPIRE', KEYS[5], 1)
  -- Lower `done` to `safe`, so that nodes that missed only AP collections below the horizon can still be merged
  -- (ap/collect.py).
  local ap = redis.call('HMGET', 'holdfast:ap', 'done', 'safe')
  local safe = ap[1] and ap[2] and string.match(ap[2], '^' .. ap[1] .. ' (%d+)$')
  if safe then redis.call('HSET', 'holdfast:ap', 'done', safe) end
  local beat = redis.call('GET', KEYS[6]) or ''
  if ARGV[8] ~= g[2] then
    redis.call('HSET', KEYS[1], 'copied_ms', beat, 'promoted_epoch', ARGV[10])
    redis.call('HDEL', KEYS[1], 'adopted_ms')
  else
    redis.call('HSET', KEYS[1], 'adopted_ms', beat)
  end
end
return {'OK'}
