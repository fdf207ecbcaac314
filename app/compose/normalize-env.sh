#!/bin/sh
# Filters .env as Compose does, whichever editor wrote it: strips the byte-order mark, Windows line endings, `export`,
# spaces around names and values, trailing comments and quotes.
mark=$(printf '\357\273\277')
LC_ALL=C tr -d '\r' | LC_ALL=C sed -e "1s/^$mark//" -e 's/^[[:blank:]]*//' -e 's/^export[[:blank:]]*//' -e 's/[[:blank:]]*=[[:blank:]]*/=/' \
  -e 't quoted' -e ': quoted' -e 's/=\(["'\'']\)\(.*\)\1[[:blank:]]*\(#.*\)\{0,1\}$/=\2/' -e t \
  -e 's/[[:blank:]]\{1,\}#.*$//' -e 's/[[:blank:]]*$//'
