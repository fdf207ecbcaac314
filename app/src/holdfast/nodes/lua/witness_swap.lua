#!lua
-- Compare and set the witness's record (region/lease.py). KEYS[1] the record. ARGV[1..3]: the state, region and term expected.
-- ARGV[4..9]: the new state, region, term, epoch, author and note. Returns 1 if it was set.
local held = redis.call('HMGET', KEYS[1], 'state', 'region', 'term')
if (held[1] or '') ~= ARGV[1] or (held[2] or '') ~= ARGV[2] or (held[3] or '0') ~= ARGV[3] then return 0 end
redis.call('HSET', KEYS[1], 'state', ARGV[4], 'region', ARGV[5], 'term', ARGV[6], 'epoch', ARGV[7], 'by', ARGV[8], 'note', ARGV[9])
return 1
