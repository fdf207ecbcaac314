-- Recognizes and repairs impossible CP tags (cp/damage.py). `epoch` is the region epoch, in decimal.
-- include _clock

-- Whether a tag, promise or floor is from a later region epoch, or has none. False for a missing one.
local function beyond(tag, epoch)
  return tag and tag ~= '' and (tonumber(string.sub(tag, 1, 8), 16) or math.huge) > tonumber(epoch)
end

-- Return `floor`, or a replacement if it is damaged. A tombstone is collected only a grace period after the time in its
-- tag, so the present time covers every tag that was really collected.
local function sound_floor(floor, epoch)
  if not beyond(floor, epoch) then return floor end
  return string.format('%08x.%016x.%s', tonumber(epoch), now_ms(), string.rep('0', 28))
end
