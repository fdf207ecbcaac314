-- Managed by Holdfast. Hands a slow zone's requests over to faster zones; see docs/slow-zones.md.
--
-- A background task compares the latency of HAProxy's health checks. Its only effect is the weight, 0 or 1, of each
-- peer in the backend <mode>_faster_zones. It sees no request or response, so a hot key or a full store cannot
-- mislead it, and it marks no server as down.

local SAMPLE_SEC, WINDOW_SEC = 0.5, 8
local SAMPLES = WINDOW_SEC / SAMPLE_SEC
-- A zone is much slower than another if its latency exceeds FACTOR times the other's, plus MARGIN_MS.
local FACTOR, MARGIN_MS = 2, 200
-- It has recovered once it has stayed within RECOVERED_MS of the other for the hold time.
local RECOVERED_MS = 100
-- A zone may look well only because it is idle. So a relapse within RELAPSE_SEC doubles the hold time.
local MIN_HOLD_SEC, MAX_HOLD_SEC, RELAPSE_SEC = 60, 480, 300

-- Estimates a write's latency. In CP mode, it takes up to two round trips to the nodes. In AP mode, it waits for the
-- node's current fsync, as a poll does, and then for its own.
local function latency(check_ms, nodes_ms)
    return check_ms + 2 * (nodes_ms or 0)
end

local function much_slower(ms, other_ms)
    return ms > FACTOR * other_ms + MARGIN_MS
end

local function add_sample(samples, ms)
    table.insert(samples, ms)
    if #samples > SAMPLES then
        table.remove(samples, 1)
    end
end

local function quantile(samples, share)
    local sorted = {table.unpack(samples)}
    table.sort(sorted)
    return sorted[math.ceil(share * #sorted)]
end

-- Copies the result of the server's last check into `state`.
local function read_check(server, state)
    local stats = server:get_stats()
    local status = stats.check_status or "" -- missing while the server's name does not resolve
    state.up = stats.status:find("^UP") ~= nil
    state.passed = status:find("L7OK") ~= nil
    if not status:find("L7") then -- no connection
        state.check_ms, state.nodes_ms = 0, nil
        return
    end
    state.check_ms = stats.check_duration or 0
    -- haproxy.cfg makes the Server-Timing header the check's description. It is blank while the next check runs.
    local timing = (stats.last_chk or ""):match("^timing:(.*)")
    if timing then
        state.nodes_ms = tonumber(timing:match("nodes;dur=(%d+)"))
        state.handing_over = timing == "handover"
    end
end

-- Returns the fastest local instance, or nil if none has been observed for a whole window.
local function sample_instances(zone)
    local best
    for name, server in pairs(core.backends[zone.mode .. "_zone"].servers) do
        local instance = zone.instances[name] or {samples = {}}
        zone.instances[name] = instance
        read_check(server, instance)
        local ms = latency(instance.check_ms, instance.nodes_ms)
        if instance.passed or (#instance.samples > 0 and ms > MARGIN_MS) then
            add_sample(instance.samples, ms)
        elseif not instance.up then -- stopped, draining, fenced or still starting, which says nothing about speed
            instance.samples = {}
        end
        if #instance.samples == SAMPLES then
            instance.median, instance.p75 = quantile(instance.samples, 0.5), quantile(instance.samples, 0.75)
            if not best or instance.median < best.median then
                best = instance
            end
        end
    end
    return best
end

-- A peer's check opens a TLS connection, as a forwarded request does, so its latency includes the cost of the detour.
local function sample_peer(zone, name, own)
    local peer = zone.peers[name] or {samples = {}, chosen = false, faster_at = -math.huge}
    zone.peers[name] = peer
    read_check(core.backends[zone.mode .. "_peer_checks"].servers[name], peer)
    -- Older instances do not report their nodes' latency, which must not make them look faster.
    local ms = latency(peer.check_ms, peer.nodes_ms or (own and own.nodes_ms))
    add_sample(peer.samples, peer.passed and not peer.handing_over and ms or math.huge)
    peer.median, peer.p75 = quantile(peer.samples, 0.5), quantile(peer.samples, 0.75)
    return peer
end

-- Whether the peer should get this zone's requests. Either change needs clear evidence, hence the mixed quantiles.
local function choose(zone, own, peer)
    if not own or not peer.up or peer.handing_over then
        return false
    end
    if own.p75 > peer.median + RECOVERED_MS then
        peer.faster_at = zone.now
    end
    if much_slower(own.median, peer.p75) then
        return true
    end
    if not zone.handing_over or zone.now - peer.faster_at >= zone.hold_sec then
        return false
    end
    if peer.chosen then
        return not much_slower(peer.median, own.p75)
    end
    -- Compare with this zone's latency under load, or the first peer to qualify would keep all the requests.
    return much_slower(zone.loaded_ms, peer.p75) and peer.p75 <= own.p75 + RECOVERED_MS
end

local function update(zone)
    zone.now = zone.now + SAMPLE_SEC -- unlike the system's clock, this one never steps
    local own, handing_over = sample_instances(zone), false
    for name, server in pairs(core.backends[zone.mode .. "_faster_zones"].servers) do
        local peer = sample_peer(zone, name, own)
        if choose(zone, own, peer) ~= peer.chosen then
            peer.chosen = not peer.chosen
            server:set_weight(peer.chosen and "1" or "0")
            core.Warning(string.format(
                "Handover of %s requests to %s %s: latency is %s ms here and %s ms there",
                zone.mode, name, peer.chosen and "started" or "ended", own and own.median or "?", peer.median
            ))
        end
        handing_over = handing_over or peer.chosen
    end
    if handing_over and not zone.handing_over then
        zone.loaded_ms = own.median
        local relapse = zone.now - zone.ended_at < RELAPSE_SEC
        zone.hold_sec = relapse and math.min(2 * zone.hold_sec, MAX_HOLD_SEC) or MIN_HOLD_SEC
    elseif zone.handing_over and not handing_over then
        zone.ended_at = zone.now
    end
    zone.handing_over = handing_over
end

for _, mode in ipairs({"cp", "ap"}) do
    core.register_task(function()
        local zone = {mode = mode, now = 0, ended_at = -math.huge, instances = {}, peers = {}}
        while true do
            core.msleep(1000 * SAMPLE_SEC)
            -- An error would end the task, and leave the weights as they are for good.
            local ok, problem = pcall(update, zone)
            if not ok then
                core.Alert("Handover failed: " .. tostring(problem))
            end
        end
    end)
end
