#!/bin/bash
# jobs.md and files.md: a service keeps its text, and its files as they were when it was stored.
set -euo pipefail

cd "$TMPDIR"
echo stored >greeting
cat >greet.job <<'END'
[job]
upload = greeting
run = sh -c 'cat greeting; echo $1' sh ${who}
[parameter who]
default = all
END
witan service put greet greet.job >/dev/null
echo changed >greeting
witan run service:greet
witan run service:greet --set who=ann
witan service list -o name | grep -x greet
witan service show greet | grep '^run'
witan service remove greet >/dev/null
witan run service:greet || echo 'the service is gone'
