#!lua flags=allow-oom
-- Read a node's AP collection marks (ap/collect.py). Unguarded; the caller checks the returned guard.
-- KEYS: guard, AP state. Returns {'OK', {guard's seven fields}, mark, mark of the last batch that removed something
-- here, floor}. A missing mark is '0', and a missing floor ''.
local g = redis.call('HMGET', KEYS[1], 'state', 'region', 'node', 'region_epoch', 'membership_epoch', 'incarnation', 'nodes')
for i = 1, 7 do
  if not g[i] then g[i] = '' end
end
local st = redis.call('HMGET', KEYS[2], 'mark', 'done', 'floor')
return {'OK', g, st[1] or '0', st[2] or '0', st[3] or ''}
