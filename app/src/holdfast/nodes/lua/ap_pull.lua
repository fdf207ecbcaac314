#!lua flags=allow-oom
-- include _fields
-- Replication, on the origin: read the outbox after a position. Unguarded; the caller checks the returned guard.
-- KEYS: guard, outbox, AP state, peers. ARGV: sequence number, maximum entries, maximum bytes, the reading node's name.
-- Returns {'OK', {guard's fields}, last sequence minted here, this node's position in the reader's outbox ('' if
-- none), number of entries, first and last sequence ('' if none), batch}.
-- The batch is passed unchanged to ap_replay: a flat MessagePack array of key, version, kind, value, prev and replaces.
local g = guard_fields()
local head = redis.call('HGET', KEYS[3], 'seq') or '0'
local count, bytes, after, first, flat, chunk = 0, 0, ARGV[1], '', {}, 16
local most, budget, n = tonumber(ARGV[2]), tonumber(ARGV[3]), 0
while count < most and bytes < budget do
  -- Read in small chunks until the values prove to be small, because one value may be a megabyte.
  local part = redis.call('XRANGE', KEYS[2], '(' .. after .. '-0', '+', 'COUNT', math.min(chunk, most - count))
  if #part == 0 then break end
  for _, entry in ipairs(part) do
    local f = entry[2]
    flat[n + 1], flat[n + 2], flat[n + 3], flat[n + 4] = f[2], f[4], f[6], f[8]
    flat[n + 5], flat[n + 6] = f[10], f[12] or ''
    n = n + 6
    bytes = bytes + #f[2] + #f[8] + 100
  end
  count = count + #part
  if first == '' then first = string.match(part[1][1], '^%d+') end
  after = string.match(part[#part][1], '^%d+')
  if bytes < count * 1000 then chunk = 256 end
end
return {'OK', g, head, redis.call('HGET', KEYS[4], ARGV[4]) or '', count, first, count > 0 and after or '',
  cmsgpack.pack(flat)}
