#!lua
-- include _clock
-- include _trust
-- Create the guard on an empty node. KEYS[1]: guard.
-- ARGV: state, region, node, region epoch, membership epoch, incarnation, run id of the server that was seen empty (''
-- to skip the check), deadline in ms, membership ('' to record none).
-- The run id and the deadline stop a delayed bootstrap from admitting a node that has meanwhile been a member, lost its
-- disk and restarted. Returns {'OK'}, {'EXISTS'}, {'DATA'} or {'CHANGED'}.
if redis.call('EXISTS', KEYS[1]) == 1 then return {'EXISTS'} end
if redis.call('DBSIZE') > 0 then return {'DATA'} end
if ARGV[7] ~= '' and run_id() ~= ARGV[7] then return {'CHANGED'} end
if now_ms() > tonumber(ARGV[8]) then return {'CHANGED'} end
redis.call('HSET', KEYS[1], 'state', ARGV[1], 'region', ARGV[2], 'node', ARGV[3], 'region_epoch', ARGV[4],
  'membership_epoch', ARGV[5], 'incarnation', ARGV[6],
  'confirmed', run_id(), 'verified', run_id(), 'verified_ms', string.format('%d', now_ms()))
if ARGV[9] ~= '' then redis.call('HSET', KEYS[1], 'nodes', ARGV[9]) end
return {'OK'}
