#!lua flags=allow-oom
-- include _guard
-- include _clock
-- Set a member's epochs, and optionally trust its data. Unlike repair_move, this works on a full node.
-- KEYS[1]: guard. ARGV[7..9]: run id, region epoch, membership epoch.
-- ARGV[10]: 'verified'; 'accepted', which leaves `verified_ms` unset until a comparison; or '' for no change of trust.
-- Returns {'OK'} or {'CHANGED'}.
local refusal = guard_refusal()
if refusal then return refusal end
if run_id() ~= ARGV[7] then return {'CHANGED'} end
redis.call('HSET', KEYS[1], 'region_epoch', ARGV[8], 'membership_epoch', ARGV[9])
if ARGV[10] ~= '' then
  redis.call('HSET', KEYS[1], 'verified', ARGV[7])
  redis.call('HDEL', KEYS[1], 'verifier', 'verified_ms')
end
if ARGV[10] == 'verified' then redis.call('HSET', KEYS[1], 'verified_ms', string.format('%d', now_ms())) end
return {'OK'}
