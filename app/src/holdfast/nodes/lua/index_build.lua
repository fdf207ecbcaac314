#!lua flags=allow-oom
-- include _guard
-- include _index
-- include _room
-- Data format 2: add the next page of this node's keys, of both modes, to the key index (see _index). KEYS: guard, CP state.
-- ARGV[7]: COUNT of the SCAN. From the first call on, the other scripts index the keys that they create and remove.
-- The SCAN cursor is saved in the `index` field with the run id and incarnation. If either changes, the scan restarts.
-- Returns {'OK', status}: 'more', 'built' after the last page, 'complete' on later calls, or 'full' if out of memory.
local refusal = guard_refusal()
if refusal then return refusal end
local mark = index_state() or ''
if mark == 'complete' then return {'OK', mark} end
if not has_room(0) then return {'OK', 'full'} end
local pass = string.match(redis.call('INFO', 'server'), 'run_id:(%x+)') .. ' ' .. ARGV[5] .. ' '
local cursor = string.sub(mark, 1, #pass) == pass and string.sub(mark, #pass + 1) or '0'
local page = redis.call('SCAN', cursor, 'MATCH', '[ac]p:*', 'COUNT', ARGV[7], 'TYPE', 'hash')
index_mark = page[1] == '0' and 'complete' or pass .. page[1]
for _, key in ipairs(page[2]) do
  if string.sub(key, 1, 2) == 'cp' or redis.call('HGET', key, 'ver') then index_add(key) end
end
-- Fail here if the ACL does not cover the index. Enabling it anyway would break every script that creates a key.
redis.call('ZRANGE', 'holdfast:index:cp', 0, 0)
redis.call('HSET', KEYS[2], 'index', index_mark)
return {'OK', page[1] == '0' and 'built' or 'more'}
