#!lua flags=allow-oom
-- include _room
-- ap_write for a tombstone. It also runs on a full node, so that clients can make room.
if not room_for('d', KEYS[2]) then return out_of_memory() end
-- include ap_write
