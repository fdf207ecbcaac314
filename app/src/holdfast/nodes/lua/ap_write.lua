#!lua
-- include _guard
-- include _ap
-- include _session
-- AP write: atomically mint a version and the next sequence number, store the value and append it to the outbox.
-- KEYS: guard, value, outbox, AP state.
-- ARGV[7..9]: kind, value, key. For an expiring value, the TTL in ms replaces the kind; this node sets the deadline.
-- ARGV[10..11]: floor (the largest HLC that the caller knows, 16 hex digits); its maximum drift in ms.
-- ARGV[12]: the latest time to write, in ms on this node's clock ('' for no limit). After that the caller has given up
-- and may have written elsewhere, and a late version would overwrite newer writes.
-- With a session, KEYS[5] is its record, and ARGV[13..] its TTL in ms, 'new' or 'kept', and fields to carry over.
-- HLC = max(this node's HLC, its clock, floor) + 1. The floor is capped at the drift, so a bad clock cannot spread.
-- Returns {'OK', version, sequence, incarnation, 1 if the session was renewed, expiry deadline if any} or {'LATE'}.
local refusal = guard_refusal()
if refusal then return refusal end
local now = now_ms()
if ARGV[12] ~= '' and now > tonumber(ARGV[12]) then return {'LATE'} end
local st = redis.call('HMGET', KEYS[4], 'hlc', 'seq')
local hlc = st[1] or string.format('%012x0000', now)
local physical = string.format('%012x0000', now)
if physical > hlc then hlc = physical end
local floor = ARGV[10]
local known = KEYS[5] and redis.call('HGET', KEYS[5], 'hlc')
if known and known > floor then floor = known end
local limit = string.format('%012x0000', now + tonumber(ARGV[11]))
if floor > limit then floor = limit end
if floor > hlc then hlc = floor end
local r = redis.call('HMGET', KEYS[2], 'ver', 'rep')
local prev, replaced = r[1] or '', r[2] or ''
local epoch = string.format('%08x', tonumber(ARGV[3]))
if string.sub(prev, 1, 8) == epoch and string.sub(prev, 10, 25) > hlc then hlc = string.sub(prev, 10, 25) end
local ms, counter = tonumber(string.sub(hlc, 1, 12), 16), tonumber(string.sub(hlc, 13, 16), 16) + 1
local version
repeat
  if counter > 65535 then ms, counter = ms + 1, 0 end
  hlc = string.format('%012x%04x', ms, counter)
  version = epoch .. '.' .. hlc .. '.' .. ARGV[2]
  counter = counter + 1
until not was_issued(ARGV[9], version, replaced)
-- The stored value has a higher region epoch than this node's guard, so the node is outdated. Refuse as a guard would.
if prev ~= '' and older(version, prev) then return {'GUARD', unpack(guard_fields())} end
local seq = string.format('%d', (tonumber(st[2]) or 0) + 1)
local kind, deadline = ARGV[7], nil
if tonumber(kind) then
  deadline = string.format('%d', now + tonumber(kind))
  kind = 'v e=' .. deadline
end
-- XADD can fail (if the id is not above the stream's last), so run it first to avoid a partial write.
redis.call('XADD', KEYS[3], seq .. '-0', 'key', ARGV[9], 'ver', version, 'k', kind, 'v', ARGV[8], 'prev', prev)
redis.call('HSET', KEYS[2], 'ver', version, 'k', kind, 'v', ARGV[8])
redis.call('HSET', KEYS[4], 'hlc', hlc, 'seq', seq)
if prev == '' then index_add(KEYS[2]) end
local prolonged = 0
if KEYS[5] then
  prolonged = note_session(KEYS[5], ARGV[13], ARGV[14], {unpack(ARGV, 15)}, now, ARGV[2], ARGV[5], seq, hlc)
end
return {'OK', version, seq, ARGV[5], tostring(prolonged), deadline}
