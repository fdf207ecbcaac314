#!lua flags=allow-oom
-- include _guard
-- include _clock
-- include _kind
-- include _index
-- AP listing: one page of this node's live keys. KEYS: guard, peers; reads ap:* keys by name (one server, no cluster).
-- ARGV[7..10]: the two bounds (listing.py), maximum keys, value bytes at which the page ends (0: omit values).
-- Returns {'OK', {key, version, kind, value, ...}, the last key examined ('' at the end), this node's clock in ms,
-- {origin, 'incarnation sequence caught-up-ms', ...}}, or {'OK'} alone while the node has no complete index.
-- Deleted and expired keys stay in the index until they are collected, so a page examines more keys than it returns.
local MAX_EXAMINED = 500
local refusal = guard_refusal()
if refusal then return refusal end
local names = index_range('ap', ARGV[7], ARGV[8], MAX_EXAMINED + 1)
if not names then return {'OK'} end
local now, most, budget = now_ms(), tonumber(ARGV[9]), tonumber(ARGV[10])
local rows, n, bytes, last = {}, 0, 0, ''
for i, name in ipairs(names) do
  if i > MAX_EXAMINED or n == 4 * most or (budget > 0 and bytes >= budget) then
    last = names[i - 1]
    break
  end
  local r = redis.call('HMGET', 'ap:' .. name, 'ver', 'k')
  if is_value(r[2]) and not expired(r[2], now) then
    local value = budget > 0 and redis.call('HGET', 'ap:' .. name, 'v') or ''
    rows[n + 1], rows[n + 2], rows[n + 3], rows[n + 4] = name, r[1], r[2], value
    n, bytes = n + 4, bytes + #value
  end
end
return {'OK', rows, last, string.format('%d', now), redis.call('HGETALL', KEYS[2])}
