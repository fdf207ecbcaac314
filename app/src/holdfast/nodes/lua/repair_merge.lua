#!lua
-- Repair, on the target: cp_store for each register of a batch, vouched for by the node's incarnation (repair/heal.py).
-- KEYS: guard, CP state; writes cp:* keys by name (one server, no cluster). ARGV[1..6]: see _guard. ARGV[7]: the batch, as
-- repair_fetch packed it. Returns {'OK'}, the guard's refusal, or {'FLOOR'} if the floor kept a register out.
local function cp_store(KEYS, ARGV)
-- include cp_store
end

local batch, keys, args = cmsgpack.unpack(ARGV[7]), {KEYS[1], KEYS[2]}, {unpack(ARGV, 1, 6)}
for i = 1, #batch, 4 do
  keys[(i + 11) / 4] = batch[i]
  args[i + 6], args[i + 7], args[i + 8], args[i + 9] = batch[i + 1], batch[i + 2], batch[i + 3], ARGV[5]
end
local stored = cp_store(keys, args)
if stored[1] ~= 'OK' then return stored end
for i = 2, #stored, 3 do
  if stored[i] == 'FLOOR' then return {'FLOOR'} end
end
return {'OK'}
