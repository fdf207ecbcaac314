#!lua flags=no-writes,allow-oom
-- include _ap
-- include _compare
-- Scan one page of CP and AP keys. `holdfast region compare` runs this in the formerly active region, and `holdfast
-- compare` on any node. No KEYS. ARGV: SCAN cursor, COUNT, '1' to add a content hash to each version (see _compare).
-- Declared read-only, so that it runs regardless of the guard, a full disk or full memory.
-- Returns {next cursor, {key with its prefix, version, kind, replaced versions ('' for none), ...}, bytes of values hashed}.
local page = redis.call('SCAN', ARGV[1], 'COUNT', ARGV[2])
local out, n = {}, 0
for _, key in ipairs(page[2]) do
  local mode = string.sub(key, 1, 3)
  if mode == 'cp:' or mode == 'ap:' then
    local version, kind, replaced = found(key, ARGV[3])
    if version ~= '' then
      out[n + 1], out[n + 2], out[n + 3], out[n + 4] = key, version, kind, replaced
      n = n + 4
    end
  end
end
return {page[1], out, hashed}
