#!lua flags=allow-oom
-- include _room
-- cp_store for one register on a full node: a tombstone, or a value that a read must write back before it can answer.
if not room_for(ARGV[8], KEYS[3]) then return out_of_memory() end
-- include cp_store
