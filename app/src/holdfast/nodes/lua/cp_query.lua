#!lua flags=allow-oom
-- include _guard
-- include _clock
-- include _kind
-- CP phase 1: query one or more registers (nodes/group.py). KEYS: guard, CP state, registers.
-- ARGV[7...]: what to read from each register:
-- - 'value': its tag, kind and value.
-- - 'held': its tag only.
-- - 'tag' or 'clock': the maximum of its tag, its promise and the node's floor, which a new write must exceed.
-- Returns {'OK', then per register: tag, kind, value}, with '' for anything missing or not requested.
-- ' <promise> <clock in ms>' is appended to the tag for 'clock' (with an empty promise), and for 'value' if the value
-- has a TTL or the promise is above the tag.
-- The tag 'LATER' means that the reply is already too large; request that register separately.
local refusal = guard_refusal()
if refusal then return refusal end
local out, n, bytes, floor = {'OK'}, 1, 0, nil
for i = 3, #KEYS do
  local what = ARGV[i + 4]
  if what == 'value' and bytes > 262144 then
    out[n + 1], out[n + 2], out[n + 3] = 'LATER', '', ''
  elseif what == 'value' then
    local r = redis.call('HMGET', KEYS[i], 't', 'k', 'v', 'p')
    local tag = r[1] or ''
    if (r[4] and r[4] > tag) or expires_ms(r[2]) then tag = string.format('%s %s %d', tag, r[4] or '', now_ms()) end
    out[n + 1], out[n + 2], out[n + 3] = tag, r[2] or '', r[3] or ''
    bytes = bytes + #out[n + 3]
  else
    local r = redis.call('HMGET', KEYS[i], 't', 'p')
    local tag = r[1] or ''
    if what ~= 'held' then
      floor = floor or redis.call('HGET', KEYS[2], 'floor') or ''
      if floor > tag then tag = floor end
      if r[2] and r[2] > tag then tag = r[2] end
      if what == 'clock' then tag = string.format('%s  %d', tag, now_ms()) end
    end
    out[n + 1], out[n + 2], out[n + 3] = tag, '', ''
  end
  n = n + 3
end
return out
