#!lua flags=allow-oom
-- Vote on a planned switchover (region/switchover.py). KEYS: guard. ARGV: its region epoch; 'committed' or 'cancelled'.
-- Only the first vote counts. A commit also requires that the node is still fenced at the switchover's epoch.
local g = redis.call('HMGET', KEYS[1], 'switchover', 'state', 'region_epoch')
if g[1] == ARGV[1] .. ':offered' and (ARGV[2] == 'cancelled' or (g[2] == 'fenced' and g[3] == ARGV[1])) then
  redis.call('HSET', KEYS[1], 'switchover', ARGV[1] .. ':' .. ARGV[2])
end
return {'OK'}
