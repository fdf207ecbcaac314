#!lua flags=allow-oom
-- include _fields
-- include _ap
-- Divergence check: hash one page of AP entries. Read-only and unguarded; the caller checks the returned guard.
-- KEYS: guard. ARGV[1..3]: SCAN cursor, COUNT, the newest version time to cover (ms, 12 hex digits).
-- ARGV[4]: '' for hashes only, or a '0' or '1' per bucket to select the buckets to list.
-- ARGV[5..7]: omit entries that may be collected: tombstones with version times up to ARGV[5], and values that expired
-- by ARGV[6] (ms) with version times up to ARGV[7].
-- A hash is the first 16 hex digits of the SHA-1 of key, version, kind and value. Its last three digits, modulo the
-- number of buckets, select the bucket (ap/divergence.py).
-- Returns {'OK', {guard's fields}, next cursor, the concatenated hashes or {key, version, rank, hash, ...}, run
-- id (a cursor is valid for one process only), value bytes hashed (for sizing the next page)}. For rank, see _ap.lua.
local g = guard_fields()
local page = redis.call('SCAN', ARGV[1], 'MATCH', 'ap:*', 'COUNT', ARGV[2])
local youngest, wanted, collected, ended = ARGV[3], ARGV[4], ARGV[5], tonumber(ARGV[6])
local hashes, rows, n, bytes = {}, {}, 0, 0
for _, key in ipairs(page[2]) do
  local r = redis.call('HMGET', key, 'ver', 'k', 'v')
  local omitted = is_tombstone(r[2]) and collected or expired(r[2], ended) and ARGV[7] or ''
  if r[1] and string.sub(r[1], 10, 21) <= youngest and string.sub(r[1], 10, 21) > omitted then
    local name, kind, value = string.sub(key, 4), r[2] or '', r[3] or ''
    bytes = bytes + #value
    local hash = string.sub(redis.sha1hex(name .. '\n' .. r[1] .. '\n' .. kind .. '\n' .. value), 1, 16)
    if wanted == '' then
      n = n + 1
      hashes[n] = hash
    else
      local bucket = tonumber(string.sub(hash, 14), 16) % #wanted
      if string.byte(wanted, bucket + 1) == 49 then
        rows[n + 1], rows[n + 2], rows[n + 3], rows[n + 4] = name, r[1], rank(kind, value), hash
        n = n + 4
      end
    end
  end
end
return {'OK', g, page[1], wanted == '' and table.concat(hashes) or rows,
  string.match(redis.call('INFO', 'server'), 'run_id:(%x+)'), bytes}
