#!lua flags=allow-oom
-- include _guard
-- include _index
-- Repair one page of the CP key index. KEYS[1]: guard. ARGV[7..9]: run id, cursor, page size (below 8,000, for unpack).
-- ARGV[10]: '1' to remove the names without a key, where the cursor is a rank in the index; '0' to add the keys without
-- a name, where it is a SCAN cursor. Returns {'OK', next cursor ('0' at the end), {}} or {'CHANGED'}.
local INDEX, BATCH = 'holdfast:index:cp', 1000
local refusal = guard_refusal()
if refusal then return refusal end
if run_id() ~= ARGV[7] then return {'CHANGED'} end

if ARGV[10] == '1' and index_state() then
  local rank = tonumber(ARGV[8])
  local names, keys = redis.call('ZRANGE', INDEX, rank, rank + tonumber(ARGV[9]) - 1), {}
  if #names == 0 then return {'OK', '0', {}} end
  for i, name in ipairs(names) do keys[i] = 'cp:' .. name end
  local present = redis.call('EXISTS', unpack(keys))
  if present < #keys then
    for _, key in ipairs(keys) do
      if redis.call('EXISTS', key) == 0 then index_remove(key) end
    end
  end
  return {'OK', string.format('0%d', rank + present), {}} -- the leading zero tells rank 0 from the end
end

-- An unfinished index is left to index_build, which starts over after a restart and pauses while the node is full.
if index_state() ~= 'complete' then return {'OK', '0', {}} end
local page, entries = redis.call('SCAN', ARGV[8], 'MATCH', 'cp:*', 'COUNT', ARGV[9]), {}
for i, key in ipairs(page[2]) do entries[2 * i - 1], entries[2 * i] = '0', string.sub(key, 4) end
for first = 1, #entries, 2 * BATCH do
  redis.call('ZADD', INDEX, unpack(entries, first, math.min(first + 2 * BATCH - 1, #entries)))
end
return {'OK', page[1], {}}
