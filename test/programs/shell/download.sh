#!/bin/bash
# files.md: files, directories and wildcards; the files of a failed job; a local file that was edited meanwhile.
set -euo pipefail

echo old >replaced
witan run --download out/ --download '**/*.o' --download replaced -- sh -c '
	mkdir -p out/deep src; echo a >out/deep/a; echo b >src/b.o; echo c >src/b.c; echo new >replaced
	echo true >out/tool; chmod +x out/tool'
witan run --download partial -- sh -c 'echo half >partial; exit 3' || echo "exit code $?"
witan run --download absent -- true || echo 'a path that matches nothing fails'

echo original >edited
witan run --upload edited --download edited -- sh -c 'echo mine >"$1"; echo "from the job" >edited' sh "$PWD/edited"
