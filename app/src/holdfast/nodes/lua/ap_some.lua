#!lua flags=allow-oom
-- include _fields
-- include _ap
-- Read AP entries by key. Unguarded; the caller checks the returned guard. KEYS: guard, then the entries' keys.
-- Returns {'OK', {guard's fields}, rows}. If ARGV[1] is '1', rows is {version, kind, value, rep, ...}; if '0',
-- {version, rank, ...} (see _ap.lua). The fields of a missing key are ''.
local g = guard_fields()
local out, n = {}, 0
for i = 2, #KEYS do
  if ARGV[1] == '1' then
    local r = redis.call('HMGET', KEYS[i], 'ver', 'k', 'v', 'rep')
    out[n + 1], out[n + 2], out[n + 3], out[n + 4] = r[1] or '', r[2] or '', r[3] or '', r[4] or ''
    n = n + 4
  else
    local r = redis.call('HMGET', KEYS[i], 'ver', 'k', 'v')
    out[n + 1], out[n + 2] = r[1] or '', r[1] and rank(r[2] or '', r[3] or '') or ''
    n = n + 2
  end
end
return {'OK', g, out}
