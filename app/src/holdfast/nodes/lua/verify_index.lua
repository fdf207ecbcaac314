#!lua flags=allow-oom
-- include _guard
-- include _index
-- Repair one page of the CP key index: first remove the names without a key, then add the keys without a name.
-- KEYS[1]: guard. ARGV[7..9]: run id, cursor, page size. The cursor is a rank in the index, or 's' and a SCAN cursor.
-- Returns {'OK', next cursor ('0' at the end), {}} or {'CHANGED'}.
local INDEX = 'holdfast:index:cp'
local refusal = guard_refusal()
if refusal then return refusal end
if run_id() ~= ARGV[7] then return {'CHANGED'} end
if not index_state() then return {'OK', '0', {}} end

local rank = tonumber(ARGV[8])
if rank then
  local names, keys = redis.call('ZRANGE', INDEX, rank, rank + tonumber(ARGV[9]) - 1), {}
  if #names == 0 then return {'OK', 's0', {}} end
  for i, name in ipairs(names) do keys[i] = 'cp:' .. name end
  local present = redis.call('EXISTS', unpack(keys))
  if present < #keys then
    for _, key in ipairs(keys) do
      if redis.call('EXISTS', key) == 0 then index_remove(key) end
    end
  end
  return {'OK', string.format('0%d', rank + present), {}} -- the leading zero tells rank 0 from the end
end

local page, entries = redis.call('SCAN', string.sub(ARGV[8], 2), 'MATCH', 'cp:*', 'COUNT', ARGV[9]), {}
for i, key in ipairs(page[2]) do entries[2 * i - 1], entries[2 * i] = '0', string.sub(key, 4) end
-- An unfinished index is left to index_build, which starts over after a restart and pauses while the node is full.
if #entries > 0 and index_state() == 'complete' then redis.call('ZADD', INDEX, unpack(entries)) end
return {'OK', page[1] == '0' and '0' or 's' .. page[1], {}}
