#!lua flags=no-writes
-- Return the replies to the commands of a poll (nodes/poll.py), without the INFO lines that it ignores.
-- KEYS: guard, and heartbeat unless the poll is brief. Unguarded, and runs on replicas too.
local guard = redis.call('HMGET', KEYS[1], 'state', 'region', 'node', 'region_epoch', 'membership_epoch', 'incarnation',
  'confirmed', 'fenced_from', 'reason', 'copied_ms', 'fenced_epoch', 'restored_to', 'history', 'history_before',
  'promoted_epoch', 'adopted_ms', 'nodes', 'failover', 'switchover', 'no_lease', 'horizon_ms', 'verified', 'damaged',
  'joined', 'verifier')
if not KEYS[2] then return {string.match(redis.call('INFO', 'replication'), 'role:%a+'), guard} end
local info, lines = redis.call('INFO', 'server', 'replication', 'persistence', 'memory'), {}
for _, name in ipairs({'role', 'run_id', 'master_replid', 'master_link_status', 'master_link_down_since_seconds',
  'master_sync_in_progress', 'master_repl_offset', 'slave_repl_offset', 'slave_read_repl_offset', 'loading',
  'aof_last_write_status', 'maxmemory', 'used_memory'}) do
  local at = string.find(info, '\n' .. name .. ':', 1, true)
  if at then lines[#lines + 1] = string.match(info, '[^\r]*', at) end
end
return {table.concat(lines), guard, redis.call('GET', KEYS[2]), redis.call('DBSIZE'), redis.call('TIME')}
