-- Whether the data that this Redis process loaded from disk has been verified (repair/verify.py). KEYS[1]: the guard.
-- Its field `verified` holds the run id of the last process that was, so any restart invalidates it.

local own_run_id

local function run_id()
  if not own_run_id then
    local info = redis.call('INFO', 'server')
    own_run_id = string.match(info, '^run_id:(%x+)', string.find(info, 'run_id:', 1, true))
  end
  return own_run_id
end

-- Only members are verified. Promoted replicas have no quorum to be compared with, and other states do not vote.
local function unverified(state)
  return state == 'member' and redis.call('HGET', KEYS[1], 'verified') ~= run_id()
end
