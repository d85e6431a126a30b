#!/bin/bash
# files.md: where uploaded paths appear, what is kept of them, and .witanignore.
# stderr is checked.
set -euo pipefail

mkdir -p "$TMPDIR/project/src/lib" "$TMPDIR/set1"
cd "$TMPDIR/project"
echo data >../set1/data
echo code >src/lib/code.c
echo object >src/lib/code.o
echo '*.o' >.witanignore
printf '#!/bin/sh\necho built\n' >build
chmod +x build
ln -s src/lib/code.c link
touch -d 2020-02-02T02:02:02Z src/lib/code.c
witan run --upload . -- sh -c './build; find src -type f; readlink link; stat -c %Y src/lib/code.c'
echo edited >src/lib/code.c
witan run --upload src/lib --upload ../set1 -- cat src/lib/code.c set1/data
