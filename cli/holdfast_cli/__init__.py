"""The command line. `bin/lab` and `bin/test` start before anything is installed, so they import only the standard library."""
