#!lua flags=allow-oom
-- include _guard
-- include _ap
-- AP collection, on any node: scan one page for old tombstones and expired values. KEYS: guard, AP state.
-- ARGV[7..9]: SCAN cursor, COUNT, the grace period in ms.
-- ARGV[10]: the HLC up to which expired values are exempt from the grace period ('' for none).
-- Returns {'OK', next cursor, tombstones and expired values seen, {key, version, kind, ...} of the collectable ones}.
local refusal = guard_refusal()
if refusal then return refusal end
local now, grace = now_ms(), tonumber(ARGV[9])
local page = redis.call('SCAN', ARGV[7], 'MATCH', 'ap:*', 'COUNT', ARGV[8])
local out, seen = {}, 0
for _, key in ipairs(page[2]) do
  local r = redis.call('HMGET', key, 'ver', 'k')
  if is_tombstone(r[2]) or expired(r[2], now) then
    seen = seen + 1
    if version_ms(r[1]) <= now - grace or (is_value(r[2]) and string.sub(r[1], 10, 25) <= ARGV[10]) then
      out[#out + 1] = string.sub(key, 4)
      out[#out + 1] = r[1]
      out[#out + 1] = r[2]
    end
  end
end
return {'OK', page[1], seen, out}
