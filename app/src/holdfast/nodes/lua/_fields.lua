-- The guard's eight fields, as Guard.from_fields parses them. Missing ones are ''. KEYS[1]: the guard.
local function guard_fields()
  local g = redis.call('HMGET', KEYS[1], 'state', 'region', 'node', 'region_epoch', 'membership_epoch', 'incarnation',
    'nodes', 'joined')
  for i = 1, 8 do
    if not g[i] then g[i] = '' end
  end
  return g
end
