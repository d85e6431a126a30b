#!/bin/bash
# witan-slurm(1): `srun -c N` starts as many tasks as fit. The job's output file has only what they wrote.
# stderr is checked.
set -euo pipefail

sbatch --quiet --wait --cpus-per-task=6 --output=tasks.out --wrap 'srun --cpus-per-task=2 echo task'
