#!lua flags=allow-oom
-- include _guard
-- include _index
-- include _room
-- Overwrite CP keys on a node that is out of the quorum, even with a lower tag or with nothing (repair/reconcile.py).
-- KEYS[1]: guard. ARGV[7]: run id. ARGV[8]: '1' to skip the keys that would grow while the node is nearly full.
-- ARGV[9...], per key: Redis key, the tag that the caller saw here, and the new tag, kind, value and promise.
-- Returns {'OK', {skipped Redis key, ...}} or {'CHANGED'}.
local NEARLY_FULL = -0.10 -- relative to maxmemory, like the reserves
local refusal = guard_refusal()
if refusal then return refusal end
if run_id() ~= ARGV[7] then return {'CHANGED'} end

local function overwrite(key, tag, kind, value, promise)
  -- Remove every field, because damage may have renamed one. The ACL does not allow DEL.
  local fields = redis.call('HGETALL', key)
  for f = 1, #fields, 2 do redis.call('HDEL', key, fields[f]) end
  if tag ~= '' then redis.call('HSET', key, 't', tag, 'k', kind, 'v', value) end
  if promise ~= '' then redis.call('HSET', key, 'p', promise) end
  if tag ~= '' or promise ~= '' then index_add(key) else index_remove(key) end
end

local skipped = {}
for i = 9, #ARGV, 6 do
  local key, seen, tag, kind, value, promise = unpack(ARGV, i, i + 5)
  local held = redis.call('HMGET', key, 't', 'k', 'v')
  -- Keep a newer write that a client has stored since.
  if held[1] and held[1] ~= seen and held[1] > tag then tag, kind, value = held[1], held[2] or '', held[3] or '' end
  local grows = tag ~= '' and (not held[1] or #value > #(held[3] or ''))
  if grows and ARGV[8] == '1' and not has_room(NEARLY_FULL) then
    skipped[#skipped + 1] = key
  elseif grows and not has_room(TOMBSTONE_RESERVE) then
    return out_of_memory()
  else
    overwrite(key, tag, kind, value, promise)
  end
end
return {'OK', skipped}
