#!lua flags=allow-oom
-- include _guard
-- include _ap
-- include _room
-- include _apply
-- On the reader: apply entries that were copied from another node, or only move a cursor, in one step.
-- KEYS: guard, peers, AP state, parked; touches ap:* keys by name (one server, no cluster).
-- ARGV[7..11]: origin; the record expected in peers ('' for none, '*' for a page of a copy: the record is neither
-- compared nor changed); the new record 'incarnation sequence caught-up-ms', for a page the mark this node had before the
-- page was read ('0' for none, see ap_marks); largest drift in ms; number of entries.
-- Then per entry: key, version, kind, value, replaces (the field rep of the value it was copied from, see _ap.lua).
-- Or all of these in one argument: a page as ap_scan packed it.
-- A version beyond the drift is parked: kept and counted, neither applied nor dropped.
-- Returns {'OK', applied, lost, parked, clock in ms, {loser's key, loser's version, ...}, {key, version, ...} of those that
-- were held under this version with another content}, or {'CURSOR', the record held}, or {'MARK', the mark held}:
-- tombstones were collected since the page was read.
-- A full node applies what it has room for. If that is not all, the cursor stays and the reply is the error OOM.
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
