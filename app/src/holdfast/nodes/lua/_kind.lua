-- Helpers for a key's kind, stored in its field `k`: 'v' (value) or 'd' (tombstone), then optional attributes (see
-- kinds.py). A missing field (false) is neither a value nor a tombstone.

local function is_value(kind)
  return kind and string.byte(kind) == 118
end

local function is_tombstone(kind)
  return kind and string.byte(kind) == 100
end

-- The expiry deadline in milliseconds, or nil.
local function expires_ms(kind)
  return kind and #kind > 1 and tonumber(string.match(kind, '^v e=(%d+)') or '') or nil
end

local function expired(kind, now)
  local deadline = expires_ms(kind)
  return deadline ~= nil and deadline <= now
end

-- The client-visible version of a CP value that is stored under `tag`.
local function value_version(kind, tag)
  return string.match(kind, ' l=([^,]+)') or tag
end
