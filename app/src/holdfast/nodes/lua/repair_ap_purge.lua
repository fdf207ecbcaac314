#!lua flags=allow-oom
-- include _guard
-- include _ap
-- include _index
-- Repair, on a target whose AP data predates a collection: remove one page of entries at or below the floor. The
-- sources either have those entries or have collected them.
-- KEYS: guard, parked, peers. Also accesses ap:* keys by name (one server, no cluster).
-- ARGV[7..10]: SCAN cursor, COUNT, floor (a version), a record for peers; then the origins.
-- The first call (cursor '0') also purges parked entries and sets each origin's record, so that a full merge already in
-- progress cannot be counted as complete. Returns {'OK', next cursor, number removed, run id}.
local refusal = guard_refusal()
if refusal then return refusal end
local removed = 0
local function old(version)
  return not older(ARGV[9], version)
end
if ARGV[7] == '0' then
  for i = 11, #ARGV do redis.call('HSET', KEYS[3], ARGV[i], ARGV[10]) end
  local all = redis.call('HGETALL', KEYS[2])
  for i = 1, #all, 2 do
    if old(string.sub(all[i], 1, string.find(all[i], '|', 1, true) - 1)) then
      redis.call('HDEL', KEYS[2], all[i])
      removed = removed + 1
    end
  end
end
local page = redis.call('SCAN', ARGV[7], 'MATCH', 'ap:*', 'COUNT', ARGV[8])
for _, key in ipairs(page[2]) do
  local version = redis.call('HGET', key, 'ver')
  if version and old(version) then
    redis.call('HDEL', key, 'ver', 'k', 'v')
    index_remove(key)
    removed = removed + 1
  end
end
return {'OK', page[1], removed, string.match(redis.call('INFO', 'server'), 'run_id:(%x+)')}
