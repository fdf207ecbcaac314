#!lua flags=allow-oom
-- include _damage
-- include _room
-- include _trust
-- Read the node's guard and health. KEYS[1]: guard.
-- Returns {'OK', state, region, node, region epoch, membership epoch, incarnation, recorded membership, the server's
-- run id, the confirmed run id, 1 if the node is full, 1 if automatic failover is switched off, 1 if workers have
-- reported having no witness lease, 1 if it awaits verification, the time in ms of its last verification or comparison,
-- 1 if it is damaged, the bytes left below maxmemory or -1 without a limit}. Missing guard fields are ''.
-- The no-writes flag is omitted so that replicas reject this script.
local g = redis.call('HMGET', KEYS[1], 'state', 'region', 'node', 'region_epoch', 'membership_epoch', 'incarnation', 'nodes')
for i = 1, 7 do
  if not g[i] then g[i] = '' end
end
g[8] = run_id()
g[9] = redis.call('HGET', KEYS[1], 'confirmed') or ''
g[10] = has_room(0) and 0 or 1
g[11] = string.match(redis.call('HGET', KEYS[1], 'failover') or '', '^off %d+ (.+)$') == g[6] and 1 or 0
g[12] = redis.call('HGET', KEYS[1], 'no_lease') and 1 or 0
g[13] = unverified(g[1]) and 1 or 0
local found = redis.call('HMGET', KEYS[1], 'verified_ms', 'damaged')
g[14] = g[13] == 0 and tonumber(found[1]) or 0
g[15] = (found[2] or beyond(redis.call('HGET', 'holdfast:cp', 'floor'), tonumber(g[4]) or math.huge)) and 1 or 0
g[16] = free_memory
return {'OK', unpack(g)}
