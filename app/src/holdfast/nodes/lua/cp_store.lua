#!lua
-- include _guard
-- include _index
-- include _kind
-- CP phase 2, for one operation or many (nodes/group.py): keep the larger tag. KEYS: guard, CP state, registers. ARGV[7...]: for
-- each register tag, kind (see _kind), value, and the batch under which somebody vouched that the key was not collected ('' for none).
-- Tags are fixed-width hexadecimal, so the text order is the tag order in every locale.
-- Returns {'OK', and for each register the tag now held, its promise, and the node's floor if a larger tag was held, else ''};
-- the same tag twice is a no-op. The promise is only reported: the caller counts (cp/ballot.py). Without the key a tag at or
-- below the node's floor is refused: 'FLOOR', floor, the node's last batch of collection, '' while one is running.
local refusal = guard_refusal()
if refusal then return refusal end
local out, n, c = {'OK'}, 1, nil
for i = 3, #KEYS do
  local at = 4 * i - 5
  local tag = ARGV[at]
  local r = redis.call('HMGET', KEYS[i], 't', 'p')
  local held, promise = r[1], r[2] or ''
  local floor, batch
  if not held then
    c = c or redis.call('HMGET', KEYS[2], 'floor', 'batch', 'locked')
    batch = not c[3] and c[2] or ''
    if c[1] and tag <= c[1] and (batch == '' or batch ~= ARGV[at + 3]) then floor = c[1] end
  end
  if floor then
    out[n + 1], out[n + 2], out[n + 3] = 'FLOOR', floor, batch
  elseif held and held >= tag then
    out[n + 1], out[n + 2], out[n + 3] = held, promise, held ~= tag and redis.call('HGET', KEYS[2], 'floor') or ''
  else
    if not held then index_add(KEYS[i]) end
    redis.call('HSET', KEYS[i], 't', tag, 'k', ARGV[at + 1], 'v', ARGV[at + 2])
    -- Store a placeholder promise, below every tag, to reserve the memory that expiry will need on a full node.
    if not r[2] and expires_ms(ARGV[at + 1]) then redis.call('HSET', KEYS[i], 'p', (string.gsub(tag, '%x', '0'))) end
    out[n + 1], out[n + 2], out[n + 3] = tag, promise, ''
  end
  n = n + 3
end
return out
