#!lua flags=allow-oom
-- include _guard
-- Repair, on a source: read registers in the given order, up to a size limit. KEYS: guard, registers.
-- ARGV[7]: the limit on the values' total size, in bytes. The last value may exceed it.
-- Returns {'OK', number of keys read, the batch}. The batch goes to repair_merge as it is: MessagePack of each register's
-- Redis key, tag, kind and value, in one flat array. A key that no longer exists is left out.
local refusal = guard_refusal()
if refusal then return refusal end
local flat, n, read, room = {}, 0, 0, tonumber(ARGV[7])
for i = 2, #KEYS do
  local r = redis.call('HMGET', KEYS[i], 't', 'k', 'v')
  read = read + 1
  if r[1] then
    flat[n + 1], flat[n + 2], flat[n + 3], flat[n + 4] = KEYS[i], r[1], r[2] or 'v', r[3] or ''
    n, room = n + 4, room - #flat[n + 4]
    if room <= 0 then break end
  end
end
return {'OK', read, cmsgpack.pack(flat)}
