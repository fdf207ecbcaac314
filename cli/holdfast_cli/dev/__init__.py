"""`bin/test` and `bin/drills`. Not packaged."""
