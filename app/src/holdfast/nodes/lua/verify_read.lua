#!lua flags=allow-oom
-- include _guard
-- include _damage
-- Read CP keys in the given order, up to a size limit. KEYS[1]: guard.
-- ARGV[7]: the limit on the values' total size, in bytes, which the last one may exceed. ARGV[8]: '1' for digests.
-- ARGV[9...]: Redis keys.
-- Returns {'OK', {{tag, kind, value, promise}, ...}} or {'OK', {digest, ...}}. An impossible tag or promise has the
-- digest '', so that it is noticed even if all nodes hold it.
local refusal = guard_refusal()
if refusal then return refusal end
local out, room, epoch = {}, tonumber(ARGV[7]), tonumber(ARGV[3])
for i = 9, #ARGV do
  local r = redis.call('HMGET', ARGV[i], 't', 'k', 'v', 'p')
  local tag, kind, value, promise = r[1] or '', r[2] or '', r[3] or '', r[4] or ''
  if ARGV[8] ~= '1' then
    out[i - 8] = {tag, kind, value, promise}
  elseif beyond(tag, epoch) or beyond(promise, epoch) then
    out[i - 8] = ''
  else
    out[i - 8] = redis.sha1hex(tag .. '|' .. kind .. '|' .. promise .. '|' .. value)
  end
  room = room - #value
  if room <= 0 then break end
end
return {'OK', out}
