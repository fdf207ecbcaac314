#!lua flags=allow-oom
-- include _guard
-- include _damage
-- include _clock
-- include _kind
-- CP collection, on the zone's own node: scan one page of keys. KEYS: guard, CP state.
-- ARGV[7..10]: SCAN cursor, COUNT, the tombstone grace period in ms, and the time in ms up to which sealed tombstones
-- may be collected early (cp/collect.py).
-- Returns {'OK', next cursor, the batch holding the lock ('' if none), number of tombstones seen, {key, tag, ...} of
-- collectable tombstones, {key, tag, ...} of unsealed expired keys, {key, promise, ...} of abandoned ballots}.
local refusal = guard_refusal()
if refusal then return refusal end
local now = now_ms()
local state = redis.call('HMGET', KEYS[2], 'batch', 'locked')
local limit = string.format('%016x', math.max(0, now - tonumber(ARGV[9])))
local horizon = string.format('%016x', tonumber(ARGV[10]))

-- A tag is '<epoch 8>.<counter 16>.<process 16><sequence 12>'; the counter is milliseconds.
local function counter(tag) return string.sub(tag, 10, 25) end
local function is_sealed(tag) return string.sub(tag, 43, 43) == 'e' end

-- Whether the tombstone keeps an earlier version, as one left by expiry does. A delete gets a new version.
local function keeps_version(tag, kind)
  local version = string.match(kind, '^d l=([^,]+)')
  return version and #version == #tag and version ~= tag
end

local function add(list, key, text)
  list[#list + 1] = string.sub(key, 4)
  list[#list + 1] = text
end

local page = redis.call('SCAN', ARGV[7], 'MATCH', 'cp:*', 'COUNT', ARGV[8])
local old, unsealed, promises, seen = {}, {}, {}, 0
for _, key in ipairs(page[2]) do
  local tag, kind, promise = unpack(redis.call('HMGET', key, 't', 'k', 'p'))
  if beyond(tag, ARGV[3]) or beyond(promise, ARGV[3]) then
    -- Skip a damaged key: collecting it would raise every node's floor beyond the region epoch.
  elseif promise and promise > (tag or '') and counter(promise) <= limit then
    add(promises, key, promise)
  elseif expired(kind, now) then
    add(unsealed, key, tag)
  elseif is_tombstone(kind) then
    seen = seen + 1
    if counter(tag) <= limit or (is_sealed(tag) and counter(tag) <= horizon) then
      add(old, key, tag)
    elseif not is_sealed(tag) and keeps_version(tag, kind) then
      add(unsealed, key, tag)
    end
  end
end
return {'OK', page[1], state[2] and state[1] or '', seen, old, unsealed, promises}
