-- The envelope benchmark's data set, generated inside Redis. Key n always has the same version and value.
-- ARGV: action, mode ('cp', 'ap' or 'plain'), first n, last n, step, value length, random text to cut the values from.
-- 'load' writes keys but bypasses the AOF, 'write' writes them normally, 'delete' removes them, 'check' only reads.
-- Returns the number of keys that 'check' found missing or different.
local action, mode, length, text = ARGV[1], ARGV[2], tonumber(ARGV[6]), ARGV[7]
local field = mode == 'cp' and 't' or 'ver'
local format = mode == 'cp' and '00000001.%016x.0123456789abcdef000000000001' or '00000001.%016x.db_g1'
local wrong = 0
if action == 'load' then redis.set_repl(redis.REPL_NONE) end
for n = tonumber(ARGV[3]), tonumber(ARGV[4]), tonumber(ARGV[5]) do
  local key = string.format(mode == 'plain' and 'customer:%08d:profile' or mode .. ':customer:%08d:profile', n)
  local start = n % (#text - length) + 1
  local version, value = string.format(format, n), string.sub(text, start, start + length - 1)
  if action == 'check' then
    local held = redis.call('HMGET', key, field, 'k', 'v')
    if held[1] ~= version or held[2] ~= 'v' or held[3] ~= value then wrong = wrong + 1 end
  elseif action == 'delete' then
    redis.call('DEL', key)
  elseif mode == 'plain' then
    redis.call('SET', key, value)
  else
    redis.call('HSET', key, field, version, 'k', 'v', 'v', value)
  end
end
return wrong
