#!lua flags=allow-oom
-- include _guard
-- include _clock
-- include _index
-- One page of CP registers in key order, tombstones and promises included.
-- KEYS[1] guard; reads cp:* keys by name (one server, no cluster).
-- ARGV[7..10]: the two bounds (listing.py), maximum keys, value bytes at which the page ends (0: omit values).
-- Returns {'OK', 1 if more keys follow, clock in ms, {key, tag, kind, promise, value, ...}} or {'UNINDEXED'}.
local refusal = guard_refusal()
if refusal then return refusal end
local limit, most = tonumber(ARGV[9]), tonumber(ARGV[10])
local names = index_range('cp', ARGV[7], ARGV[8], limit + 1)
if not names then return {'UNINDEXED'} end
local out, n, bytes = {}, 0, 0
for i = 1, math.min(#names, limit) do
  local key = 'cp:' .. names[i]
  local r = redis.call('HMGET', key, 't', 'k', 'p')
  local value = most > 0 and redis.call('HGET', key, 'v') or ''
  out[n + 1], out[n + 2], out[n + 3], out[n + 4], out[n + 5] = names[i], r[1] or '', r[2] or '', r[3] or '', value
  n, bytes = n + 5, bytes + #value
  if most > 0 and bytes >= most then break end
end
return {'OK', n / 5 < #names and 1 or 0, now_ms(), out}
