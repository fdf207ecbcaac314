#!lua flags=allow-oom
-- Read the node's clock, to detect skew (ap/clocks.py). No keys or arguments. Returns {'OK', Unix time in ms}.
local t = redis.call('TIME')
return {'OK', string.format('%d', tonumber(t[1]) * 1000 + math.floor(tonumber(t[2]) / 1000))}
