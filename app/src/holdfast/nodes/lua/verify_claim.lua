#!lua flags=allow-oom
-- include _guard
-- include _clock
-- Take or renew the lease on this node's verification. It only avoids duplicate work, and shows that work is going on.
-- KEYS[1]: guard, whose field `verifier` is '<run id> <holder> <expiry in ms>'. ARGV[7..8]: run id, holder.
-- Returns {'OK'}, {'BUSY'} or {'CHANGED'}.
local LEASE_MS = 5000
local refusal = guard_refusal()
if refusal then return refusal end
if run_id() ~= ARGV[7] or not unverified('member') then return {'CHANGED'} end
local now = now_ms()
local holder, expiry = string.match(redis.call('HGET', KEYS[1], 'verifier') or '', '^' .. ARGV[7] .. ' (%S+) (%d+)$')
local left = holder and tonumber(expiry) - now or 0
if left > LEASE_MS then left = 0 end -- the clock stepped back
if left > 0 and holder ~= ARGV[8] then return {'BUSY'} end
-- Renew at most once a second, because each write costs an fsync.
if left < LEASE_MS - 1000 then
  redis.call('HSET', KEYS[1], 'verifier', string.format('%s %s %d', ARGV[7], ARGV[8], now + LEASE_MS))
end
return {'OK'}
