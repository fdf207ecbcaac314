#!lua flags=allow-oom
-- include _guard
-- Repair: one page of all CP registers. KEYS[1] guard. ARGV[7..8]: SCAN cursor, COUNT.
-- Returns {'OK', the server's run id (a cursor means nothing to another process), next cursor, number of registers, the
-- page}. The page goes to repair_older as it is: MessagePack of each register's Redis key and tag, in one flat array.
local refusal = guard_refusal()
if refusal then return refusal end
local page = redis.call('SCAN', ARGV[7], 'MATCH', 'cp:*', 'COUNT', ARGV[8])
local flat, n = {}, 0
for _, key in ipairs(page[2]) do
  local tag = redis.call('HGET', key, 't')
  if tag then
    flat[n + 1], flat[n + 2] = key, tag
    n = n + 2
  end
end
return {'OK', string.match(redis.call('INFO', 'server'), 'run_id:(%x+)'), page[1], n / 2, cmsgpack.pack(flat)}
