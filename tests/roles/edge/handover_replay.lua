-- Runs handover.lua on a virtual clock, with a fake of HAProxy's API, and prints each change of a weight.
-- Arguments: the script, and a file with a line per second: "name=status,check status,ms,description" per server.
local script, timeline = ...
local stats, tasks, second = {}, {}, 0

local function backend(...)
    local servers = {}
    for _, name in ipairs({...}) do
        servers[name] = {
            get_stats = function() return stats[name] end,
            set_weight = function(_, weight) io.stdout:write(("weight %d %s %s\n"):format(second, name, weight)) end,
        }
    end
    return {servers = servers}
end

local fake = {
    backends = {cp_zone = backend("a1", "a2"), cp_peer_checks = backend("b", "c"), cp_faster_zones = backend("b", "c")},
    register_task = function(task) table.insert(tasks, coroutine.wrap(task)) end,
    msleep = coroutine.yield,
    Warning = function() end,
    Alert = error,
}
assert(loadfile(script, "t", setmetatable({core = fake}, {__index = _G})))()

local wake_ms = tasks[1]()
for line in io.lines(timeline) do
    for name, status, check, ms, description in line:gmatch("(%w+)=(%w+),(%w+),(%d+),(%S*)") do
        stats[name] = {status = status, check_status = check, check_duration = tonumber(ms), last_chk = description}
    end
    second = second + 1
    while wake_ms <= 1000 * second do
        wake_ms = wake_ms + tasks[1]()
    end
end
