-- Prepended to every guarded script (after its shebang line).
-- KEYS[1]: the guard. ARGV[1..6]: the expected region, node, region epoch, membership epoch and incarnation, and the
-- accepted states (such as "member,recovering").
-- A leading "verified," makes a member fail with UNVERIFIED if it has not been verified since it started.
-- Returns nil if the guard matches, else the script's reply: {'GUARD', <actual guard>}.
-- Guarded scripts omit the no-writes flag, so Redis rejects them on a replica, a full disk or a failing AOF.
-- include _fields
-- include _trust
local function guard_refusal()
  local g = redis.call('HMGET', KEYS[1], 'state', 'region', 'node', 'region_epoch', 'membership_epoch', 'incarnation')
  if string.sub(ARGV[6], 1, 9) == 'verified,' and unverified(g[1]) then
    return redis.error_reply('UNVERIFIED this node has restarted')
  end
  if g[1] and string.find(',' .. ARGV[6] .. ',', ',' .. g[1] .. ',', 1, true)
      and g[2] == ARGV[1] and g[3] == ARGV[2] and g[4] == ARGV[3] and g[5] == ARGV[4] and g[6] == ARGV[5] then
    return nil
  end
  return {'GUARD', unpack(guard_fields())}
end
