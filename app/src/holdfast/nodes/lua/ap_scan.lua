#!lua flags=allow-oom
-- include _fields
-- Full merge, on the origin: one page of its AP entries. KEYS: guard, parked. ARGV: cursor, 'parked' or 'values'.
-- Returns {'OK', {guard's fields}, next cursor, number of entries, page, run id (a cursor is valid for one
-- process only)}. The page is passed unchanged to ap_apply: a flat MessagePack array of key, version, kind, value and
-- replaces. Unguarded; the caller checks the returned guard.
-- A page ends after 500 keys or 256 KiB of values. It is scanned in small steps, because one value may be a megabyte.
local STEPS, STEP_KEYS, PAGE_BYTES = 50, '10', 262144
local g = guard_fields()
local flat, n, bytes = {}, 0, 0

local function add(key, version, kind, value, replaces)
  flat[n + 1], flat[n + 2], flat[n + 3], flat[n + 4], flat[n + 5] = key, version, kind or '', value or '', replaces
  n, bytes = n + 5, bytes + #flat[n + 4]
end

local scan = {}

function scan.values(cursor)
  local step = redis.call('SCAN', cursor, 'MATCH', 'ap:*', 'COUNT', STEP_KEYS)
  for _, key in ipairs(step[2]) do
    local r = redis.call('HMGET', key, 'ver', 'k', 'v', 'rep')
    if r[1] then add(string.sub(key, 4), r[1], r[2], r[3], r[4] or '') end
  end
  return step[1]
end

function scan.parked(cursor)
  local step = redis.call('HSCAN', KEYS[2], cursor, 'COUNT', STEP_KEYS)
  for i = 1, #step[2], 2 do
    local version, key = string.match(step[2][i], '^(.-)|(.*)$')
    local entry = cmsgpack.unpack(step[2][i + 1])
    add(key, version, entry[1], entry[2], entry[4] or '')
  end
  return step[1]
end

local cursor = ARGV[1]
for _ = 1, STEPS do
  cursor = scan[ARGV[2]](cursor)
  if cursor == '0' or bytes >= PAGE_BYTES then break end
end
return {'OK', g, cursor, n / 5, cmsgpack.pack(flat), string.match(redis.call('INFO', 'server'), 'run_id:(%x+)')}
