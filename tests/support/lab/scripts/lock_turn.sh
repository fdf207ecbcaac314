#!/bin/sh
# One turn under a lock. It lasts two seconds, or for as long as the file `hold` exists.
echo start "$HOLDFAST_FENCING_TOKEN" >> turns
sleep 2
while [ -e hold ]; do touch holding; sleep 0.5; done
echo end "$HOLDFAST_FENCING_TOKEN" >> turns
