#!lua flags=allow-oom
-- include _fields
-- Read one page of the stored AP entries dated after a limit. Unguarded; the caller checks the returned guard.
-- KEYS: guard. ARGV: SCAN cursor, COUNT, limit (ms, 12 hex digits).
-- Returns what ap_parked returns: {'OK', {guard's fields}, next cursor, {key, version, kind, value, rep, ...}, run id}.
local g = guard_fields()
local page = redis.call('SCAN', ARGV[1], 'MATCH', 'ap:*', 'COUNT', ARGV[2])
local out = {}
for _, key in ipairs(page[2]) do
  local version = redis.call('HGET', key, 'ver')
  if version and string.sub(version, 10, 21) > ARGV[3] then
    local r = redis.call('HMGET', key, 'k', 'v', 'rep')
    out[#out + 1] = string.sub(key, 4)
    out[#out + 1] = version
    out[#out + 1] = r[1]
    out[#out + 1] = r[2]
    out[#out + 1] = r[3] or ''
  end
end
return {'OK', g, page[1], out, string.match(redis.call('INFO', 'server'), 'run_id:(%x+)')}
