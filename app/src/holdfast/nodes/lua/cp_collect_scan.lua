#!lua flags=allow-oom
-- include _guard
-- include _clock
-- include _kind
-- Collection, on the zone's own node: one page of old CP tombstones. KEYS: guard, CP state. ARGV[7..9]: SCAN cursor,
-- COUNT, the grace in ms.
-- Returns {'OK', next cursor, locked batch ('' if none), tombstones seen on this page, {key, tag, ...} the old ones,
-- {key, promise, ...} those that need a ballot: an old promise above the tag, or '' for a value that has expired here}.
local refusal = guard_refusal()
if refusal then return refusal end
local now = now_ms()
local state = redis.call('HMGET', KEYS[2], 'batch', 'locked')
local limit = string.format('%016x', math.max(0, now - tonumber(ARGV[9])))
local page = redis.call('SCAN', ARGV[7], 'MATCH', 'cp:*', 'COUNT', ARGV[8])
local out, due, seen = {}, {}, 0
for _, key in ipairs(page[2]) do
  local r = redis.call('HMGET', key, 't', 'k', 'p')
  local open = r[3] and r[3] > (r[1] or '') and string.sub(r[3], 10, 25) <= limit
  if open or expired(r[2], now) then
    due[#due + 1] = string.sub(key, 4)
    due[#due + 1] = open and r[3] or ''
  elseif is_tombstone(r[2]) then
    seen = seen + 1
    -- A tag is '<epoch 8>.<counter 16>.<writer>'; the counter is milliseconds.
    if string.sub(r[1], 10, 25) <= limit then
      out[#out + 1] = string.sub(key, 4)
      out[#out + 1] = r[1]
    end
  end
end
return {'OK', page[1], state[2] and state[1] or '', seen, out, due}
