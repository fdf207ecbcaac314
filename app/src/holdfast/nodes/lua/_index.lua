-- The key index for listings: one sorted set of key names per mode. Keys are accessed by name (one server, no cluster).
-- The field index of holdfast:cp says whether this node keeps one: absent in data format 1, a cursor while index_build
-- runs, then 'complete'. The node decides and not the caller, so instances still on format 1 keep the index complete.

local index_mark

local function index_state()
  if index_mark == nil then index_mark = redis.call('HGET', 'holdfast:cp', 'index') end
  return index_mark
end

-- Call these with the Redis key ('cp:...' or 'ap:...') when its version field is created, and when it is removed.
-- A CP key is also indexed while it has only a promise: a listing must not call it absent under an open ballot.
local function index_add(key)
  if index_state() then redis.call('ZADD', 'holdfast:index:' .. string.sub(key, 1, 2), 0, string.sub(key, 4)) end
end

local function index_remove(key)
  if index_state() then redis.call('ZREM', 'holdfast:index:' .. string.sub(key, 1, 2), string.sub(key, 4)) end
end

-- Up to count names of a mode ('cp' or 'ap') in byte order, between the bounds of listing.py. nil until the index is complete.
local function index_range(mode, from, to, count)
  if index_state() ~= 'complete' then return nil end
  return redis.call('ZRANGE', 'holdfast:index:' .. mode, from, to, 'BYLEX', 'LIMIT', 0, count)
end
