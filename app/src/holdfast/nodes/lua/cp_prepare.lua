#!lua flags=allow-oom
-- include _guard
-- include _clock
-- include _index
-- include _room
-- The prepare phase of one or more ballots (cp/ballot.py, nodes/group.py). KEYS: guard, CP state, registers.
-- ARGV[7...]: one ballot per register. It is promised if it is above the register's tag, the current promise and the
-- node's floor. On a full node, promises may use the memory reserve for tombstones, so that keys still expire and
-- conditional deletes work.
-- Returns {'OK', then per register: tag, kind, value, the previous maximum of tag, promise and floor, the floor, clock
-- in ms}. A refused ballot gets no value. The tag 'LATER' means that nothing was promised, because the reply is already
-- large or the node is full; request that register separately.
local refusal = guard_refusal()
if refusal then return refusal end
local floor, now = redis.call('HGET', KEYS[2], 'floor') or '', now_ms()
local out, n, bytes = {'OK'}, 1, 0
for i = 3, #KEYS do
  local key, ballot = KEYS[i], ARGV[i + 4]
  local r = redis.call('HMGET', key, 't', 'k', 'p')
  local tag, value = r[1] or '', ''
  local top = tag
  if r[3] and r[3] > top then top = r[3] end
  if floor > top then top = floor end
  if bytes > 262144 or (ballot > top and not r[3] and not room_for('d', key)) then
    if #KEYS == 3 then return out_of_memory() end
    tag = 'LATER'
  elseif ballot >= top then
    if ballot > top then
      if not r[1] then index_add(key) end
      redis.call('HSET', key, 'p', ballot)
    end
    value = redis.call('HGET', key, 'v') or ''
  end
  out[n + 1], out[n + 2], out[n + 3], out[n + 4], out[n + 5], out[n + 6] = tag, r[2] or '', value, top, floor, now
  n, bytes = n + 6, bytes + #value
end
return out
