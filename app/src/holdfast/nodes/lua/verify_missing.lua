#!lua flags=allow-oom
-- include _guard
-- Find the keys that this node lacks. KEYS[1]: guard. ARGV[7...]: Redis keys. Returns {'OK', {Redis key, ...}}.
local refusal = guard_refusal()
if refusal then return refusal end
local missing = {}
if redis.call('EXISTS', unpack(ARGV, 7)) < #ARGV - 6 then
  for i = 7, #ARGV do
    if redis.call('EXISTS', ARGV[i]) == 0 then missing[#missing + 1] = ARGV[i] end
  end
end
return {'OK', missing}
