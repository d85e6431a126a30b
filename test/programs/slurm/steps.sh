#!/bin/bash
# slurm.md: steps on several nodes, at the same time, and from outside a job.
# stderr is checked.
set -euo pipefail

sbatch -Q --wait --nodes=2 --output=nodes.out --wrap '
	scontrol show hostnames "$SLURM_JOB_NODELIST" | sort
	srun printenv SLURMD_NODENAME | sort
	srun -l printenv SLURM_PROCID | sort'
sbatch -Q --wait -N1 --ntasks=2 --output=together.out --wrap '
	srun -n1 sh -c "touch a; until [ -e b ]; do sleep 0.1; done" &
	srun -n1 sh -c "touch b; until [ -e a ]; do sleep 0.1; done" &
	wait; rm a b; echo both ran'
seq 2 >"$TMPDIR/input"
srun -Q -N1 -n2 tac <"$TMPDIR/input" | sort
salloc -Q -N1 -n2 srun printenv SLURM_NTASKS
