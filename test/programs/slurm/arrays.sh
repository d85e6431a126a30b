#!/bin/bash
# slurm.md and witan-slurm(1): an array, and jobs that depend on it.
set -euo pipefail

array=$(sbatch --parsable --hold --array=1-5:2%2 -o part-%a.out --wrap 'echo $((SLURM_ARRAY_TASK_ID * 10))')
rescue=$(sbatch --parsable --dependency=afternotok:"$array" -o rescue.out --wrap 'echo rescue')
sum=$(sbatch --parsable --dependency=afterok:"$array" -o all.out --wrap 'cat part-*.out')
squeue -h -j "$sum" -o '%T %r'
scontrol release "$array"
witan job wait "n$sum" "n$rescue" >/dev/null || true
sacct -nPX -j "$array" -o jobid,state | sed "s/^$array/ARRAY/" | sort
sacct -nPX -j "$rescue" -o state
