#!lua flags=allow-oom
-- include _room
-- The node's guard as it is. KEYS[1] guard. Returns {'OK', state, region, node, region epoch, membership epoch,
-- incarnation, the region's nodes as recorded, the server's run id, the run id that was confirmed, 1 if the node is
-- full, 1 if its failover switch is off, 1 if it has a report of no lease}, empty texts if there is none.
-- Declared as writing so that a replica refuses.
local g = redis.call('HMGET', KEYS[1], 'state', 'region', 'node', 'region_epoch', 'membership_epoch', 'incarnation', 'nodes')
for i = 1, 7 do
  if not g[i] then g[i] = '' end
end
g[8] = string.match(redis.call('INFO', 'server'), 'run_id:(%x+)')
g[9] = redis.call('HGET', KEYS[1], 'confirmed') or ''
g[10] = has_room(0) and 0 or 1
g[11] = string.match(redis.call('HGET', KEYS[1], 'failover') or '', '^off %d+ (.+)$') == g[6] and 1 or 0
g[12] = redis.call('HGET', KEYS[1], 'no_lease') and 1 or 0
return {'OK', unpack(g)}
