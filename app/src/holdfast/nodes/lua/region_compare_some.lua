#!lua flags=no-writes,allow-oom
-- include _ap
-- include _compare
-- Read the given CP and AP keys (KEYS), for `holdfast region compare` and `holdfast compare`.
-- ARGV[1]: SHA-1 of the expected versions joined by newlines, or ''. ARGV[2]: '1' to cover contents (see _compare).
-- Returns {} if the SHA-1 matches, else {version ('' if never written), kind, replaced versions ('' for none), ...}.
local out, versions, n = {}, {}, 0
for i, key in ipairs(KEYS) do
  out[n + 1], out[n + 2], out[n + 3] = found(key, ARGV[2])
  versions[i] = out[n + 1]
  n = n + 3
end
if ARGV[1] ~= '' and redis.sha1hex(table.concat(versions, '\n')) == ARGV[1] then return {} end
return out
