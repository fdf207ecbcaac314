-- Prepended, after _ap and _room, to the scripts that apply other nodes' entries.

local applied, lost, parked, losers, top, twins = 0, 0, 0, {}, '', {}
local skipped = false

-- Whether there is memory for the entry. One that is not newer than the stored version needs none.
local function fits(key, version, kind)
  if has_room(0) or room_for(kind, key) then return true end
  local held = redis.call('HGET', key, 'ver')
  return held and not older(held, version)
end

-- Merge one entry by last-writer-wins, or park it if its time is after `limit` (ms, 12 hex digits).
-- replaces: future-dated versions that this entry or a predecessor superseded in a restamp (see _ap.lua), or ''. They
-- are deleted if parked, and overwritten if stored, even though they are larger.
local function take(key, version, kind, value, prev, replaces, limit, parked_key, name_losers)
  if not fits('ap:' .. key, version, kind) then
    skipped = true
    return
  end
  if string.sub(version, 10, 21) > limit then
    for other in string.gmatch(replaces, '%S+') do redis.call('HDEL', parked_key, other .. '|' .. key) end
    if names(redis.call('HGET', 'ap:' .. key, 'rep') or '', version) then return end
    redis.call('HSET', parked_key, version .. '|' .. key, cmsgpack.pack({kind, value, prev, replaces}))
    parked = parked + 1
    return
  end
  local outcome, met, before = merge('ap:' .. key, version, kind, value, prev, replaces, parked_key)
  if outcome == 'applied' then
    applied = applied + 1
  elseif outcome == 'lost' then
    lost = lost + 1
  elseif outcome == 'twin' then
    twins[#twins + 1] = key
    twins[#twins + 1] = version
  end
  if met and name_losers and #losers < 200 then
    losers[#losers + 1] = key
    losers[#losers + 1] = outcome == 'lost' and version or before
  end
  local hlc = string.sub(version, 10, 25)
  if hlc > top then top = hlc end
end
