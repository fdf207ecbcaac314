#!lua
-- Read the witness's record (KEYS[1]). First store an agent's heartbeat or report, if ARGV is one of:
-- - 'beat', region, epoch: that region has a quorum. Ignored unless the record names that region.
-- - 'report', agent, text: a standby agent's readiness. An unchanged report is rewritten only every 5 s, because each
--   write is synced to disk.
-- Returns {the witness's clock in ms, the record's fields and values}.
local t = redis.call('TIME')
local now = tonumber(t[1]) * 1000 + math.floor(tonumber(t[2]) / 1000)
if ARGV[1] == 'beat' and redis.call('HGET', KEYS[1], 'region') == ARGV[2] then
  redis.call('HINCRBY', KEYS[1], 'beat', 1)
  if tonumber(ARGV[3]) > tonumber(redis.call('HGET', KEYS[1], 'epoch')) then redis.call('HSET', KEYS[1], 'epoch', ARGV[3]) end
elseif ARGV[1] == 'report' then
  local field = 'agent:' .. ARGV[2]
  local at, text = string.match(redis.call('HGET', KEYS[1], field) or '', '^(%d+) (.*)$')
  if text ~= ARGV[3] or math.abs(now - tonumber(at)) >= 5000 then
    redis.call('HSET', KEYS[1], field, string.format('%d ', now) .. ARGV[3])
  end
end
return {now, redis.call('HGETALL', KEYS[1])}
