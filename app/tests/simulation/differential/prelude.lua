-- Inserted after a script's shebang. It takes the clock (ms) and the run id from two extra arguments, so that results
-- do not depend on real time, and a restart needs no new process. All other commands go to Redis.
local given_run_id, given_ms = table.remove(ARGV), tonumber(table.remove(ARGV))
local real_redis = redis
local redis = setmetatable({}, {__index = real_redis})

function redis.call(command, ...)
  if command == 'TIME' then return {tostring(math.floor(given_ms / 1000)), tostring(given_ms % 1000 * 1000 + 999)} end
  if command == 'INFO' and ... == 'server' then return 'run_id:' .. given_run_id end
  return real_redis.call(command, ...)
end
