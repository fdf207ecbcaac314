#!lua flags=allow-oom
-- include _guard
-- include _index
-- include _room
-- Runs on the node under repair: copy each key's ballot promise from a source node, if it is higher than the local one.
-- Writes cp:* keys that are not declared in KEYS, which is safe without Redis Cluster.
-- KEYS[1]: guard. ARGV[7]: one page of promises, as packed by repair_page. Returns {'OK'}.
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
