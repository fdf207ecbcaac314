-- The key index for listings: one sorted set of key names per mode. Keys are accessed by name (one server, no cluster).
-- The `index` field of holdfast:cp says whether this node keeps an index. It is absent in data format 1, a cursor while
-- index_build runs, and then 'complete'. Scripts follow this field and not the caller's settings, so writes from app
-- instances that are still on format 1 are indexed too.

local index_mark

local function index_state()
  if index_mark == nil then index_mark = redis.call('HGET', 'holdfast:cp', 'index') end
  return index_mark
end

-- Call these with the Redis key ('cp:...' or 'ap:...') when its version field is created, and when it is removed.
-- A CP key that has only a promise is indexed too, so that a listing does not report it absent during a ballot.
local function index_add(key)
  if index_state() then redis.call('ZADD', 'holdfast:index:' .. string.sub(key, 1, 2), 0, string.sub(key, 4)) end
end

local function index_remove(key)
  if index_state() then redis.call('ZREM', 'holdfast:index:' .. string.sub(key, 1, 2), string.sub(key, 4)) end
end

-- Return up to `count` key names of a mode ('cp' or 'ap') in byte order, or nil if the index is incomplete. `from` and
-- `to` come from listing.bounds.
local function index_range(mode, from, to, count)
  if index_state() ~= 'complete' then return nil end
  return redis.call('ZRANGE', 'holdfast:index:' .. mode, from, to, 'BYLEX', 'LIMIT', 0, count)
end
