#!lua flags=allow-oom
-- include _clock
-- include _kind
-- Tell long polls whether to read their keys again (server/waiters.py). No response depends on this, so there is no
-- guard. ARGV[1]: the registers' names, one per line, which is much cheaper to send than hundreds of KEYS.
-- Returns {'OK', one line per register}: '+' for a live value or '-' for anything else, then the tag.
local hints, now = {}, now_ms()
for name in string.gmatch(ARGV[1], '[^\n]+') do
  -- pcall, because one damaged key would otherwise fail every poll and open the node's circuit breaker.
  local r = redis.pcall('HMGET', name, 't', 'k')
  local live = is_value(r[2]) and not expired(r[2], now)
  hints[#hints + 1] = (live and '+' or '-') .. (r[1] or '')
end
return {'OK', table.concat(hints, '\n')}
