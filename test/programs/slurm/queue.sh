#!/bin/bash
# witan-slurm(1): listing, changing and cancelling a job.
set -euo pipefail

id=$(sbatch --parsable --hold -J listed -t 30 -w w2 -o "$TMPDIR/out" --wrap 'echo running; exec sleep 600')
squeue -n listed -o '%j %P %T %r %l %D'
scontrol update JobId="$id" TimeLimit=20
scontrol show job "$id" | grep -oE '\b(JobName|JobState|TimeLimit)=[^ ]*'
scontrol release "$id"
until grep -qs running "$TMPDIR/out"; do sleep 0.1; done
squeue -h -j "$id" -O state,nodelist | xargs
scancel "$id"
witan job wait "n$id" >/dev/null || true
sacct -P -j "$id" -o jobname,state,nodelist
sinfo -h -N -p all -o '%N %c'
SLURM_WITAN_ACCOUNTS=physics,chemistry sacctmgr -n -s list user root format=account%40 | grep -o chemistry
