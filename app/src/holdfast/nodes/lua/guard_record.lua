#!lua
-- include _guard
-- Add the membership to a guard from an older release, which lacks it. KEYS[1]: guard. ARGV[7]: the node names.
-- Returns {'OK', the membership now recorded}.
local refusal = guard_refusal()
if refusal then return refusal end
local held = redis.call('HGET', KEYS[1], 'nodes')
if not held then
  held = ARGV[7]
  redis.call('HSET', KEYS[1], 'nodes', held)
end
return {'OK', held}
