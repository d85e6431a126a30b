#!/bin/bash
# witan-slurm(1), EXIT STATUS: the codes of failed jobs and of refused options.
set -euo pipefail

id=$(sbatch --parsable --wait -o failed.out --wrap 'echo failing; exit 3') || echo "sbatch --wait: $?"
sacct -nP -j "$id" -o state,exitcode
srun -N1 -n3 sh -c 'exit $SLURM_PROCID' || echo "srun: $?"
sbatch --no-such-option --wrap true || echo "an invalid option: $?"
sbatch --dependency=afterok:999999 --wrap true || echo "an unknown dependency: $?"
squeue --json || echo "a refused option: $?"
