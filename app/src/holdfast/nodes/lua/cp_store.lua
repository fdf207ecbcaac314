#!lua
-- include _guard
-- include _index
-- include _kind
-- CP phase 2: store one or more registers (nodes/group.py), each only if its tag is larger than the stored tag.
-- KEYS: guard, CP state, registers. ARGV[7...], per register: tag, kind (see _kind), value, and the batch ID with which
-- the caller vouches that the key was not collected ('' for none; see cp/registers.py).
-- Tags are fixed-width hexadecimal, so the text order is the tag order in every locale.
-- Returns {'OK', then per register: the tag now held, its promise, the node's floor if a larger tag was held or else
-- ''}.
-- Repeating a store has no effect. Promises are only reported here; the caller enforces them (cp/ballot.py).
-- If the key is missing, an unvouched tag at or below the floor is refused. That register's three fields are then
-- 'FLOOR', the floor, and the ID of the node's last collection batch ('' while one is running).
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
