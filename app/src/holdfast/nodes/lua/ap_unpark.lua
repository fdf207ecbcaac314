#!lua flags=allow-oom
-- include _guard
-- include _ap
-- Apply parked entries that are no longer future-dated.
-- KEYS: guard, AP state, parked. Also accesses ap:* keys by name (one server, no cluster).
-- ARGV[7..9]: maximum clock drift in ms, HSCAN cursor, COUNT. Returns {'OK', next cursor, number applied}.
-- This runs even on a full node, because it only moves data, and parked entries block the collection of tombstones.
local refusal = guard_refusal()
if refusal then return refusal end
local limit = now_ms() + tonumber(ARGV[7])
local page = redis.call('HSCAN', KEYS[3], ARGV[8], 'COUNT', ARGV[9])
local done = 0
for i = 1, #page[2], 2 do
  local bar = string.find(page[2][i], '|', 1, true)
  local version, key = string.sub(page[2][i], 1, bar - 1), string.sub(page[2][i], bar + 1)
  if version_ms(version) <= limit then
    local entry = cmsgpack.unpack(page[2][i + 1])
    merge('ap:' .. key, version, entry[1], entry[2], entry[3], entry[4] or '', KEYS[3])
    raise_hlc(KEYS[2], string.sub(version, 10, 25))
    redis.call('HDEL', KEYS[3], page[2][i])
    done = done + 1
  end
end
return {'OK', page[1], done}
