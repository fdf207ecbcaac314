#!lua flags=allow-oom
-- include _room
-- cp_store for one register on a full node: a tombstone, or a value that a read must write back before it can answer.
-- A ballot that was promised here may finish unless it brings a larger value; otherwise the key would stay unreadable.
if not room_for(ARGV[8], KEYS[3]) then
  local held = redis.call('HMGET', KEYS[3], 'p', 'v')
  if held[1] ~= ARGV[7] or #ARGV[9] > #(held[2] or '') then return out_of_memory() end
end
-- include cp_store
