#!lua flags=allow-oom
-- include _guard
-- include _kind
-- include _index
-- AP collection: remove the tombstones and expiring values that still have exactly the given version.
-- KEYS: guard, AP state, then each entry's key.
-- ARGV[7]: the batch's mark, which this node must have reached. ARGV[8...]: the versions, then the safe mark
-- (ap/collect.py). The safe mark is stored as '<done> <safe>', so that it is ignored once another script raises `done`.
-- Returns {'OK', number removed} or {'LATE', mark}.
local refusal = guard_refusal()
if refusal then return refusal end
local st = redis.call('HMGET', KEYS[2], 'mark', 'done', 'safe')
if not st[1] or tonumber(st[1]) < tonumber(ARGV[7]) then return {'LATE', st[1] or '0'} end
local done = st[2] or '0'
local safe = string.match(st[3] or '', '^' .. done .. ' (%d+)$') or done
if tonumber(done) < tonumber(ARGV[7]) then done = ARGV[7] end
if tonumber(safe) < tonumber(ARGV[#ARGV]) then safe = ARGV[#ARGV] end
redis.call('HSET', KEYS[2], 'done', done, 'safe', done .. ' ' .. safe)
local removed = 0
for i = 3, #KEYS do
  local r = redis.call('HMGET', KEYS[i], 'ver', 'k')
  if r[1] == ARGV[5 + i] and (is_tombstone(r[2]) or expires_ms(r[2])) then
    redis.call('HDEL', KEYS[i], 'ver', 'k', 'v')
    index_remove(KEYS[i])
    removed = removed + 1
  end
end
return {'OK', removed}
