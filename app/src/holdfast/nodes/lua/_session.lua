-- Helpers for a session record, a hash on the session's home node. Its fields:
-- 'w:<origin>': '<incarnation> <sequence>' of the session's last write at that origin.
-- 'hlc': the largest HLC of its writes.
-- 'dead': space-separated origins where it wrote under an incarnation that has ended, or '?' if the record was lost.
-- Reported to the client until 'dead_until' (ms).

-- Renew the TTL only when less than half remains, so that most reads need no fsync. Returns 1 if renewed.
local function prolong_session(key, ttl)
  local left = redis.call('PTTL', key)
  if left == -2 or left >= tonumber(ttl) / 2 then return 0 end
  redis.call('PEXPIRE', key, ttl)
  return 1
end

local function session_died(key, origin, until_ms)
  local dead = redis.call('HGET', key, 'dead') or ''
  if not string.find(' ' .. dead .. ' ', ' ' .. origin .. ' ', 1, true) then
    dead = dead == '' and origin or dead .. ' ' .. origin
  end
  redis.call('HSET', key, 'dead', dead, 'dead_until', until_ms)
end

-- Record a write. begun: 'new' for a session created by this write, or 'kept' if the client sent its id; a missing
-- record is then marked as lost. carried: fields copied from another node's record. Returns 1 if the TTL was renewed.
local function note_session(key, ttl, begun, carried, now, origin, incarnation, seq, hlc)
  local until_ms = string.format('%d', now + tonumber(ttl))
  if begun == 'kept' and redis.call('EXISTS', key) == 0 then session_died(key, '?', until_ms) end
  for i = 1, #carried, 2 do
    redis.call('HSET', key, carried[i], carried[i + 1])
    if carried[i] == 'dead' then redis.call('HSET', key, 'dead_until', until_ms) end
  end
  local held = redis.call('HGET', key, 'w:' .. origin)
  if held and string.match(held, '^%S*') ~= incarnation then session_died(key, origin, until_ms) end
  local latest = redis.call('HGET', key, 'hlc')
  if not latest or latest < hlc then latest = hlc end
  redis.call('HSET', key, 'w:' .. origin, incarnation .. ' ' .. seq, 'hlc', latest)
  return prolong_session(key, ttl)
end
