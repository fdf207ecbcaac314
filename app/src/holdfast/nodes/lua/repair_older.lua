#!lua flags=allow-oom
-- include _guard
-- Repair: find the registers of another node's page that are older or missing here.
-- Tags are fixed-width hexadecimal, so they can be compared as strings.
-- KEYS[1] guard; reads cp:* keys by name (one server, no cluster). ARGV[7]: the page, as repair_page packed it.
-- Returns {'OK', {key without its prefix, the page's tag, ...}}.
local refusal = guard_refusal()
if refusal then return refusal end
local page, out, n = cmsgpack.unpack(ARGV[7]), {}, 0
for i = 1, #page, 2 do
  local held = redis.call('HGET', page[i], 't')
  if not held or held < page[i + 1] then
    out[n + 1], out[n + 2] = string.sub(page[i], 4), page[i + 1]
    n = n + 2
  end
end
return {'OK', out}
