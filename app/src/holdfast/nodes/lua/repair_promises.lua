#!lua flags=allow-oom
-- include _guard
-- include _index
-- include _room
-- Repair, on the target: raise promises to those of another node's page. KEYS[1] guard; writes cp:* keys by name (one server,
-- no cluster). ARGV[7]: the promises, as repair_page packed them. Returns {'OK'}.
local refusal = guard_refusal()
if refusal then return refusal end
local promises = cmsgpack.unpack(ARGV[7])
for i = 1, #promises, 2 do
  if promises[i + 1] > (redis.call('HGET', promises[i], 'p') or '') then
    if not room_for('d', promises[i]) then return out_of_memory() end
    index_add(promises[i])
    redis.call('HSET', promises[i], 'p', promises[i + 1])
  end
end
return {'OK'}
