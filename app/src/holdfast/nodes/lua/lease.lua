#!lua flags=allow-oom
-- include _guard
-- Acquire or renew a replicator's or collector's lease. KEYS: guard, lease. ARGV[7..8]: holder, duration in ms.
-- The lease only avoids duplicate work. Replication is correct without it, because ap_apply checks the cursor.
-- Returns {'OK', 1 if the caller holds the lease, the holder}.
local refusal = guard_refusal()
if refusal then return refusal end
local holder = redis.call('GET', KEYS[2])
if not holder or holder == ARGV[7] then
  redis.call('SET', KEYS[2], ARGV[7], 'PX', ARGV[8])
  return {'OK', 1, ARGV[7]}
end
return {'OK', 0, holder}
