#!lua flags=allow-oom
-- include _fields
-- Read a node's AP collection marks (ap/collect.py). Unguarded; the caller checks the returned guard.
-- KEYS: guard, AP state. Returns {'OK', {guard's fields}, mark, mark of the last batch that removed something
-- here, floor}. A missing mark is '0', and a missing floor ''.
local g = guard_fields()
local st = redis.call('HMGET', KEYS[2], 'mark', 'done', 'floor')
return {'OK', g, st[1] or '0', st[2] or '0', st[3] or ''}
