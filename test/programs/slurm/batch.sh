#!/bin/bash
# slurm.md: a batch script with options, arguments and variables. Its files have only what it wrote.
# stderr is checked.
set -euo pipefail

cat >"$TMPDIR/job.sh" <<'END'
#!/bin/sh
#SBATCH --job-name=fit --output=%x.out --error=%x.err
#SBATCH -c 2 --time=10:00 --account=physics
echo "$SLURM_JOB_NAME $1 $COLOUR, with $SLURM_CPUS_PER_TASK CPUs"
[ "$SLURM_SUBMIT_DIR" = "$PWD" ] && echo 'in the directory of sbatch'
echo problem >&2
END
COLOUR=red sbatch --wait "$TMPDIR/job.sh" argument | sed -E 's/[0-9]+$/N/'
id=$(sbatch --parsable --wait --wrap 'echo "$SLURM_JOB_ID"; echo merged >&2')
sed "s/^$id\$/the ID/" "slurm-$id.out"
rm "slurm-$id.out"
sbatch --version
