-- Prepended to the scripts that run on a full node (flag allow-oom) and limit their own growth instead.
-- The fractions by which maxmemory may be exceeded. Values that another node already has get the smaller reserve, so
-- that they cannot use up the room for deletes. A tombstone that replaces a value needs no room.
-- include _kind
local VALUE_RESERVE, TOMBSTONE_RESERVE = 0.05, 0.10

-- Set by has_room. free_memory is the room that Redis's own OOM check sees, or -1 without a limit.
local used_memory, max_memory, free_memory

-- Whether memory use is within maxmemory plus the fraction `reserve`. Like Redis, this measures once per script call.
-- It subtracts this request's arguments and query buffer, or a large batch would always be rejected for its own size.
local function has_room(reserve)
  if not used_memory then
    local info = redis.call('INFO', 'memory')
    local function field(name) return tonumber(string.match(info, '\n' .. name .. ':(%d+)')) end
    used_memory, max_memory = field('used_memory') - field('mem_not_counted_for_evict'), field('maxmemory')
    free_memory = max_memory > 0 and math.max(0, max_memory - used_memory) or -1
    if max_memory > 0 and used_memory > max_memory then
      for i = 1, #ARGV do used_memory = used_memory - 2 * #ARGV[i] end
      -- Since Redis 7.4, used_memory includes Lua's heap, which holds two more copies of the arguments.
      if redis.REDIS_VERSION_NUM >= 0x070400 then used_memory = used_memory - field('used_memory_vm_eval') end
    end
  end
  return max_memory == 0 or used_memory <= max_memory * (1 + reserve)
end

local function room_for(kind, key)
  if not is_tombstone(kind) then return has_room(VALUE_RESERVE) end
  return is_value(redis.call('HGET', key, 'k')) or has_room(TOMBSTONE_RESERVE)
end

-- Callers treat this like Redis's own OOM error.
local function out_of_memory()
  return redis.error_reply('OOM the reserve above maxmemory is used up')
end
