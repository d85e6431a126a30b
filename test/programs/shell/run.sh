#!/bin/bash
# jobs.md: `run` passes on a job's two streams and its exit code, and starts no shell.
# stderr is checked.
set -euo pipefail

witan run -- echo '$HOME' '*' 'a  b'
witan run -- printf 'no newline, \303\251'
echo
witan run -- sh -c 'echo out; echo err >&2'
seq 3 | witan run --stdin -- tac
witan run -- seq 100000 | cksum
