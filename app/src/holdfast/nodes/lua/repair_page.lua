#!lua flags=allow-oom
-- include _guard
-- include _damage
-- Repair: one page of all CP registers. KEYS[1] guard. ARGV[7..8]: SCAN cursor, COUNT.
-- Returns {'OK', the server's run id (a cursor is valid for one process only), next cursor, number of registers, the
-- page, its promises or ''}. The page goes to repair_older as it is: MessagePack of each register's Redis key and tag, in one
-- flat array. The promises go to repair_promises in the same form; they include those of keys without a register.
-- Tags and promises from beyond the region epoch are damaged, and left out.
local refusal = guard_refusal()
if refusal then return refusal end
local page = redis.call('SCAN', ARGV[7], 'MATCH', 'cp:*', 'COUNT', ARGV[8])
local flat, n, promises, m = {}, 0, {}, 0
for _, key in ipairs(page[2]) do
  local r = redis.call('HMGET', key, 't', 'p')
  if r[1] and not beyond(r[1], ARGV[3]) then
    flat[n + 1], flat[n + 2] = key, r[1]
    n = n + 2
  end
  if r[2] and not beyond(r[2], ARGV[3]) then
    promises[m + 1], promises[m + 2] = key, r[2]
    m = m + 2
  end
end
return {'OK', string.match(redis.call('INFO', 'server'), 'run_id:(%x+)'), page[1], n / 2, cmsgpack.pack(flat),
  m > 0 and cmsgpack.pack(promises) or ''}
