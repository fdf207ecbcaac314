-- Prepended to the scripts that write AP values. A version is '<epoch 8>.<ms 12><counter 4>.<origin>', see versions.py.
-- include _clock
-- include _kind
-- include _index

-- Whether version a is older than version b. The epoch and timestamp have a fixed width. Origins are compared byte by
-- byte, because Lua's < depends on the locale.
local function older(a, b)
  local ha, hb = string.sub(a, 1, 25), string.sub(b, 1, 25)
  if ha ~= hb then return ha < hb end
  local n = math.min(#a, #b)
  for i = 26, n do
    local x, y = string.byte(a, i), string.byte(b, i)
    if x ~= y then return x < y end
  end
  return #a < #b
end

local function version_ms(version)
  return tonumber(string.sub(version, 10, 21), 16)
end

-- Raise the node's hybrid logical clock (HLC) to at least hlc, so that it is never behind a stored version.
local function raise_hlc(state_key, hlc)
  local held = redis.call('HGET', state_key, 'hlc')
  if not held or held < hlc then redis.call('HSET', state_key, 'hlc', hlc) end
end

-- Tie-breaker for two contents with the same version: the larger rank wins on every node. A tombstone outranks any
-- value, so no delete is undone; values are ordered by SHA-1. Must match divergence.rank.
local function rank(kind, value)
  return (is_tombstone(kind) and '1' or '0') .. redis.sha1hex(kind .. '\n' .. value)
end

-- A value's field rep lists the future-dated versions that their origin has restamped (space-separated, the largest
-- 32). A listed version always loses and is never parked again. It is a list, not a range, because the origin may since
-- have minted valid versions in between.
local MAX_REPLACED = 32

local function names(list, version)
  return list ~= '' and string.find(' ' .. list .. ' ', ' ' .. version .. ' ', 1, true) ~= nil
end

-- Whether this node has already issued a future-dated version of the key (without 'ap:'), and must not mint it again.
-- Either a restamp replaced it, or the node lost it with its data, and a repair brought it back as a parked entry.
local function was_issued(key, version, replaced)
  return names(replaced, version) or redis.call('HGET', 'holdfast:parked', version .. '|' .. key) ~= false
end

-- Add the versions in `more` to the key's rep field, currently `held`, and delete their parked entries. Returns the new
-- list.
local function note_replaced(key, held, more, parked_key)
  local all, known = {}, {}
  for version in string.gmatch(held .. ' ' .. more, '%S+') do
    if not known[version] then all[#all + 1] = version end
    known[version] = true
  end
  table.sort(all, function(a, b) return older(b, a) end)
  for i = #all, MAX_REPLACED + 1, -1 do all[i] = nil end
  local list = table.concat(all, ' ')
  if list ~= held then redis.call('HSET', key, 'rep', list) end
  for version in string.gmatch(more, '%S+') do
    redis.call('HDEL', parked_key, version .. '|' .. string.sub(key, 4))
  end
  return list
end

-- Merge one entry by last-writer-wins. prev: the version that it overwrote at its origin, '' if none or unknown.
-- replaces: the future-dated versions that it supersedes, in the format of rep.
-- Returns the outcome, whether the two writes appear concurrent, and the version held before. The outcome is 'applied',
-- 'same', 'lost' or 'twin' (same version, different content: should never happen, and is resolved by rank).
local function merge(key, version, kind, value, prev, replaces, parked_key)
  local h = redis.call('HMGET', key, 'ver', 'rep')
  local held, replaced = h[1], h[2] or ''
  if replaces ~= '' then replaced = note_replaced(key, replaced, replaces, parked_key) end
  if held == version then
    local c = redis.call('HMGET', key, 'k', 'v')
    if c[1] == kind and c[2] == value then return 'same', false, held end
    if not c[1] or not c[2] or rank(kind, value) > rank(c[1], c[2]) then
      redis.call('HSET', key, 'k', kind, 'v', value)
    end
    return 'twin', false, held
  end
  local met = held and held ~= prev and string.sub(held, 27) ~= string.sub(version, 27)
  if names(replaced, version) or (held and not names(replaced, held) and older(version, held)) then
    return 'lost', met, held
  end
  redis.call('HSET', key, 'ver', version, 'k', kind, 'v', value)
  if not held then index_add(key) end
  return 'applied', met, held
end
