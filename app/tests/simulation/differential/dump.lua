-- Return the whole database as JSON. Parked entries are unpacked, and digests, which are binary, are left empty.
local function hash(flat, key)
  local fields = {}
  for i = 1, #flat, 2 do
    local value = flat[i + 1]
    if key == 'holdfast:parked' then value = cmsgpack.unpack(value) end
    fields[flat[i]] = key == 'holdfast:digest' and '' or value
  end
  return fields
end

local all = {}
for _, key in ipairs(redis.call('KEYS', '*')) do
  local kind = redis.call('TYPE', key).ok
  if kind == 'zset' then
    all[key] = redis.call('ZRANGE', key, 0, -1)
  elseif kind == 'stream' then
    all[key] = {}
    for i, entry in ipairs(redis.call('XRANGE', key, '-', '+')) do all[key][i] = {entry[1], hash(entry[2])} end
  else
    all[key] = hash(redis.call('HGETALL', key), key)
  end
end
return cjson.encode(all)
