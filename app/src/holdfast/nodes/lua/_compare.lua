-- Prepended, after _ap, to the scripts of `holdfast region compare` and `holdfast compare`.

local hashed = 0

-- Read a Redis key's version ('' if never written), kind and replaced versions ('' for none).
-- If contents is '1', a space and the content's rank (see _ap.lua) follow the version, to reveal different contents
-- under one version. The value's size is then added to `hashed`.
local function found(key, contents)
  local field = string.sub(key, 1, 3) == 'cp:' and 't' or 'ver'
  if contents ~= '1' then
    local r = redis.call('HMGET', key, field, 'k', 'rep')
    return r[1] or '', r[2] or '', r[3] or ''
  end
  local r = redis.call('HMGET', key, field, 'k', 'rep', 'v')
  if not r[1] then return '', '', '' end
  hashed = hashed + #(r[4] or '')
  return r[1] .. ' ' .. rank(r[2] or '', r[4] or ''), r[2] or '', r[3] or ''
end
