#!lua flags=allow-oom
-- include _guard
-- include _ap
-- include _room
-- include _apply
-- On the receiving node: atomically apply entries copied from another node, or just advance a cursor.
-- KEYS: guard, peers, AP state, parked. Also accesses ap:* keys by name (one server, no cluster).
-- ARGV[7]: the origin.
-- ARGV[8]: its expected record in peers ('' for none), or '*' for a merge page, which neither checks nor changes it.
-- ARGV[9]: the new record, 'incarnation sequence caught-up-ms'. For a merge page: this node's mark from before the page
-- was read ('0' for none, see ap_marks).
-- ARGV[10..11]: maximum clock drift in ms; number of entries.
-- Then per entry: key, version, kind, value, replaces (the source's rep field, see _ap.lua). Alternatively, a single
-- page as packed by ap_scan.
-- An entry dated beyond the drift is parked: kept and counted, but not applied.
-- Returns {'OK', applied, lost, parked, clock in ms, {key, version, ...} of conflict losers, {key, version, ...} of
-- version collisions}, or {'CURSOR', actual record}, or {'MARK', actual mark} if tombstones were collected since the
-- page was read.
-- A full node applies what fits. If anything is skipped, it keeps the cursor and returns an OOM error.
local refusal = guard_refusal()
if refusal then return refusal end
if ARGV[8] ~= '*' then
  local held = redis.call('HGET', KEYS[2], ARGV[7]) or ''
  if held ~= ARGV[8] then return {'CURSOR', held} end
else
  local mark = redis.call('HGET', KEYS[3], 'mark') or '0'
  if mark ~= ARGV[9] then return {'MARK', mark} end
end
local now = now_ms()
local limit = string.format('%012x', now + tonumber(ARGV[10]))
local rows, first = ARGV, 12
if #ARGV == 12 then rows, first = cmsgpack.unpack(ARGV[12]), 1 end
for i = first, first + 5 * tonumber(ARGV[11]) - 1, 5 do
  take(rows[i], rows[i + 1], rows[i + 2], rows[i + 3], '', rows[i + 4], limit, KEYS[4], ARGV[8] ~= '*')
end
if top ~= '' then raise_hlc(KEYS[3], top) end
if skipped then return out_of_memory() end
if ARGV[8] ~= '*' then redis.call('HSET', KEYS[2], ARGV[7], ARGV[9]) end
return {'OK', applied, lost, parked, string.format('%d', now), losers, twins}
