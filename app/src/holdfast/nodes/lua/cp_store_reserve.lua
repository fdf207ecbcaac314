#!lua flags=allow-oom
-- include _room
-- cp_store for one register on a full node: a tombstone, or a value that a read must write back before it can answer.
-- Once the memory reserve is used up, two kinds of store are still accepted: one that needs no extra memory, and one
-- from a ballot promised here, provided that the value does not grow. An unfinished ballot would leave the key
-- unreadable.
local function fits_in_place(tag, kind, value)
  local held_tag, held_kind, held_value, promise = unpack(redis.call('HMGET', KEYS[3], 't', 'k', 'v', 'p'))
  local growth = #value - #(held_value or '')
  if promise == tag and growth <= 0 then return true end
  if not held_tag then return false end
  if not promise and expires_ms(kind) then growth = growth + #tag end -- cp_store adds a promise
  return held_tag >= tag or growth + #kind - #held_kind <= 0
end
if not room_for(ARGV[8], KEYS[3]) and not fits_in_place(ARGV[7], ARGV[8], ARGV[9]) then return out_of_memory() end
-- include cp_store
