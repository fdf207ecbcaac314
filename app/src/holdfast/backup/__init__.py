"""Point-in-time backup and restore of a node's append-only files (AOF), without reconfiguring the node.

These terms also appear in the stored format:

- *base*, *incr*: Redis's base and incremental AOF files. A *piece* is a backed-up byte range of an incr.
- *mark*: a ``#TS:<second>`` timestamp annotation in an incr.
- *line*: a timeline, meaning one unbroken history of a data directory (aof_links.py).
- *set*: the metadata of one backup (sets.py). Its *moment* is the node's clock at the time of the backup.
"""
