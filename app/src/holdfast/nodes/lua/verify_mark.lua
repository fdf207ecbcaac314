#!lua flags=allow-oom
-- include _guard
-- include _damage
-- Set a member's epochs, and optionally trust its data.
-- KEYS: guard, CP state. ARGV[7..9]: run id, region epoch, membership epoch.
-- ARGV[10]: 'verified'; 'accepted', which leaves `verified_ms` unset until a comparison; or '' for no change of trust.
-- ARGV[11]: the join epochs (nodes/joins.py), or '' for no change.
-- An accepted node may have lost any write above its floor. The field `accepted` keeps that floor until it is verified.
-- Returns {'OK'} or {'CHANGED'}.
local refusal = guard_refusal()
if refusal then return refusal end
if run_id() ~= ARGV[7] then return {'CHANGED'} end
redis.call('HSET', KEYS[1], 'region_epoch', ARGV[8], 'membership_epoch', ARGV[9])
if ARGV[11] ~= '' then redis.call('HSET', KEYS[1], 'joined', ARGV[11]) end
if ARGV[10] ~= '' then
  redis.call('HSET', KEYS[1], 'verified', ARGV[7])
  redis.call('HDEL', KEYS[1], 'verifier', 'verified_ms')
end
if ARGV[10] == 'verified' then
  redis.call('HSET', KEYS[1], 'verified_ms', string.format('%d', now_ms()))
  redis.call('HDEL', KEYS[1], 'accepted')
elseif ARGV[10] == 'accepted' and not redis.call('HGET', KEYS[1], 'accepted') then
  local floor = redis.call('HGET', KEYS[2], 'floor') or ''
  redis.call('HSET', KEYS[1], 'accepted', beyond(floor, ARGV[8]) and '' or floor)
end
return {'OK'}
