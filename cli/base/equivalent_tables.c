/* The tables of equivalents. A mistake that they answer belongs in test/lab/monitoring/mistakes too. */
#include "cli/base/equivalents.h"

#define JOB_COMMANDS "run|submit|plan"

#define END_A_JOB                                                                                  \
	"use `witan job cancel ID` to end a job, or `witan job archive ID` to put an ended one "   \
	"away"
#define HOLD_A_JOB                                                                                 \
	"use `witan job stop ID` to hold a waiting job, or `witan job signal --all ID STOP` to "   \
	"suspend a running one"
#define RELEASE_A_JOB                                                                              \
	"use `witan job resume ID` after `witan job stop`, or `witan job signal --all ID CONT` "   \
	"after a STOP signal"
#define RESTART_A_JOB                                                                              \
	"use `witan job requeue ID` for a running job, or `witan job retry ID` for a failed one; " \
	"submit any other again"
#define ATTACH_TO_A_JOB                                                                            \
	"use `witan logs -f ID` for the output, or `witan job exec ID --pty -- bash` for a shell"
#define LIST_NODES "use `witan workers` for those that run jobs, or `witan members` for all nodes"
#define WRITE_A_JOB_FILE                                                                           \
	"describe the job in a job file (`run = COMMAND` under [job]), and use `witan submit "     \
	"FILE.job`"
#define RESERVE_CORES "use `--reserve-cpu CORES`, or `--cpu CORES` to also throttle the job to them"
#define REDIRECT_OUTPUT                                                                            \
	"to write the output to a file on the worker, use `--stdout-file PATH`; otherwise `witan " \
	"logs ID` prints it"

#define ADD_A_CRON_JOB "use `witan calendar put NAME --cron SCHEDULE -- COMMAND`"
#define PASS_A_SECRET  "a secret belongs to one job: use `witan run --secret NAME=FILE -- COMMAND`"

static const struct equivalent commands[] = {
	{NULL, "system/prune container/prune image/prune volume/prune",
	 "jobs' directories and unused images are removed automatically; `witan job archive --all` "
	 "puts ended jobs away"},
	{NULL, "create/cronjob create/cj", ADD_A_CRON_JOB},
	{NULL, "delete/cronjob delete/cj", "use `witan calendar remove NAME`"},
	{NULL, "create/secret", PASS_A_SECRET},
	{NULL, "create/configmap create/cm",
	 "use `witan run --upload PATH -- COMMAND` for files, or `witan run --env NAME=VALUE -- "
	 "COMMAND`"},
	{NULL, "create/namespace create/ns",
	 "there are no namespaces; `witan group set NAME` makes a group of workers"},
	{NULL, "delete/node delete/no", "use `witan node remove NODE`"},
	{NULL, "rollout/status", "use `witan job wait ID`, or `witan job show ID`"},
	{NULL, "rollout/history", "use `witan job attempts ID`"},
	{NULL, "container/stop container/kill container/rm compose/down compose/stop", END_A_JOB},
	{NULL, "container/run", "use `witan run --image REFERENCE -- COMMAND`"},
	{NULL, "container/logs container/exec compose/logs compose/exec", ATTACH_TO_A_JOB},
	{NULL, "rename annotate",
	 "a job keeps the name and kind that it was submitted with; use `witan submit --name NAME "
	 "--kind KIND -- COMMAND`"},
	{NULL, "scontrol/hold scontrol/suspend", HOLD_A_JOB},
	{NULL, "scontrol/release scontrol/resume", RELEASE_A_JOB},
	{NULL, "scontrol/requeue container/restart", RESTART_A_JOB},
	{NULL, "sbatch qsub bsub",
	 "use `witan submit --upload SCRIPT -- sh SCRIPT`; to have #SBATCH lines read, use sbatch "
	 "from the package witan-slurm"},
	{NULL, "srun mpirun mpiexec",
	 "use `witan run -- COMMAND`; the package witan-slurm has srun itself"},
	{NULL, "salloc shell sh bash ssh debug",
	 "use `witan run --pty -- bash` for a shell on a worker, or `witan job exec ID --pty -- "
	 "bash` in a running job"},
	{NULL, "squeue qstat bjobs pods pod containers container tasks",
	 "use `witan jobs`; `witan jobs --all` includes those that have ended"},
	{NULL, "sacct history acct",
	 "use `witan jobs --all` for past jobs, or `witan usage` for totals"},
	{NULL, "sreport sshare report accounting",
	 "use `witan usage`, or `witan limit list` for limits and fair share"},
	{NULL, "sacctmgr quota qos",
	 "use `witan limit` for limits and fair share, or `witan user` for logins"},
	{NULL, "sinfo nodes hosts machines", LIST_NODES},
	{NULL, "partition partitions queues",
	 "use `witan group list`; groups of workers take the place of partitions"},
	{NULL, "scontrol",
	 "use `witan job show ID`, `witan job set ID`, `witan workers -o wide` or `witan node "
	 "drain NODE`; the package "
	 "witan-slurm has the Slurm command itself"},
	{NULL, "sstat seff inspect describe show",
	 "use `witan job show ID` for a job, or `witan workers -o wide` for workers"},
	{NULL, "sprio explain",
	 "use `witan why ID` to see why a job waits, or `witan help COMMAND` for a command"},
	{NULL, "scancel qdel bkill kill", "use `witan job cancel ID`"},
	{NULL, "rm delete remove del prune", END_A_JOB},
	{NULL, "stop",
	 "use `witan job cancel ID` to end a job, `witan job stop ID` to pause it after its "
	 "current step, or `witan node stop` for this node"},
	{NULL, "hold pause suspend", HOLD_A_JOB},
	{NULL, "release unpause resume", RELEASE_A_JOB},
	{NULL, "restart rollout", RESTART_A_JOB},
	{NULL, "abort", "use `witan job abort ID`"},
	{NULL, "update edit patch set",
	 "use `witan job set ID --priority N` or `witan job set ID --timeout DURATION`; for other "
	 "changes, submit the job again"},
	{NULL, "attach sattach", ATTACH_TO_A_JOB},
	{NULL, "tail output cat", "use `witan logs ID`"},
	{NULL, "cp copy sbcast scp download upload",
	 "a job gets files through `witan run --upload PATH --download PATH`, and `witan job fetch "
	 "ID` copies its results"},
	{NULL, "port port-forward expose proxy", "use `witan job forward ID LOCAL:REMOTE`"},
	{NULL, "pull push build image images rmi tag load save commit",
	 "workers pull images themselves, and witan neither builds nor lists them: use `witan run "
	 "--image REFERENCE`"},
	{NULL, "apply create compose up deploy stack",
	 WRITE_A_JOB_FILE ", or `witan submit -- COMMAND`"},
	{NULL, "scale autoscale",
	 "a job's size is fixed: use `witan submit --array 1-N -- COMMAND` for N copies"},
	{NULL, "parallel xargs sweep map array",
	 "use `witan run --each NAME=a,b,c -- COMMAND {NAME}`, or `witan run --each-row FILE -- "
	 "COMMAND {COLUMN}`"},
	{NULL, "cron crontab scrontab cronjob cronjobs schedule",
	 ADD_A_CRON_JOB ", or `witan calendar list`"},
	{NULL, "taint", "use `witan node disable NODE`"},
	{NULL, "stats sdiag monitor", "use `witan top`"},
	{NULL, "info cluster-info system cluster",
	 "use `witan status` for this node, or `witan top` for the cluster"},
	{NULL, "swarm", "use `witan init` on the first machine, and `witan join -` on the others"},
	{NULL, "context contexts auth",
	 "use `witan whoami` to see where commands go, and `witan login` to change that"},
	{NULL, "secret secrets", PASS_A_SECRET},
	{NULL, "volume volumes",
	 "there are no volumes: use `witan run --upload PATH`, or `witan run --image REFERENCE "
	 "--mount HOST:PATH`"},
	{NULL, "network networks",
	 "jobs share their worker's network; `witan job forward ID LOCAL:REMOTE` reaches a job's "
	 "port"},
	{NULL, "-v", "use `witan version`"},
	{NULL, "-*",
	 "options follow the command, as in `witan jobs -o json`; `witan help` lists the commands"},
	{0},
};

static const struct equivalent subcommands[] = {
	{"job", "kill", "use `witan job cancel ID`"},
	{"job", "rm delete remove del prune", END_A_JOB},
	{"job", "hold pause suspend", HOLD_A_JOB},
	{"job", "release unpause", RELEASE_A_JOB},
	{"job", "restart", RESTART_A_JOB},
	{"job", "attach", ATTACH_TO_A_JOB},
	{"job", "run start", "use `witan run -- COMMAND`"},
	{"job", "submit create add new apply put dispatch", "use `witan submit -- COMMAND`"},
	{"job", "why explain", "use `witan why ID`"},
	{"job", "output tail cat", "use `witan logs ID`"},
	{"job", "download cp copy results", "use `witan job fetch ID`"},
	{"job", "history", "use `witan job attempts ID` for one job, or `witan jobs --all`"},
	{"job", "port-forward", "use `witan job forward ID LOCAL:REMOTE`"},
	{"job", "[0-9]* ?[0-9]* ??[0-9]* ???[0-9]*",
	 "the subcommand comes first, as in `witan job show %v`"},
	{"node", "ls list ps status show inspect describe info get", LIST_NODES},
	{"node", "down", "use `witan node disable NODE`"},
	{"node", "resume up", "use `witan node enable NODE`"},
	{"node", "add create join",
	 "use `witan invite` here, and `witan join -` on the new machine"},
	{"node", "update label",
	 "use `witan node drain NODE` or `witan node enable NODE`; for labels, run `witan label "
	 "set NAME=VALUE` on that node"},
	{"get", "pod pods po job all deploy deployment deployments",
	 "use `witan jobs`, or `witan job show ID` for one"},
	{"get", "node nodes no worker", LIST_NODES},
	{"get", "event events ev", "use `witan events`"},
	{"get", "cronjob cronjobs cj", "use `witan calendar list`"},
	{"get", "ns namespace namespaces",
	 "there are no namespaces; `witan jobs --user USER` lists one user's jobs"},
	{"config", "*context*",
	 "use `witan whoami` to see where commands go, and `witan login` to change that"},
	{"label", "node nodes *=*", "run `witan label set NAME=VALUE` on the node itself"},
	{0},
};

static const struct equivalent options[] = {
	/* Resources */
	{JOB_COMMANDS, "--mem --mem-per-cpu --mem-per-gpu --ram -m --memory-* --memfree",
	 "use `--memory SIZE`, such as 4G; it is for each task"},
	{JOB_COMMANDS, "--requests --limits",
	 "use `--memory SIZE`, and `--reserve-cpu CORES` or `--cpu CORES`"},
	{JOB_COMMANDS, "-c",
	 RESERVE_CORES "; for a shell command, write `witan run -- sh -c 'COMMAND'`"},
	{JOB_COMMANDS, "--cpus-per-* --cores* --threads* --ncpus --mincpus --cpu-* --cpuset-*",
	 RESERVE_CORES},
	{JOB_COMMANDS, "--gres --gpus-per-* -G --device --runtime",
	 "use `--gpus N` for GPUs, or `--resource NAME=N` for other devices"},
	{JOB_COMMANDS, "--licenses -L", "use `--resource NAME=N`"},
	{JOB_COMMANDS, "--pids-limit", "use `--processes N`"},
	{JOB_COMMANDS, "-N",
	 "use `--nodes N` for several workers; an element of a sweep takes one row, so put several "
	 "inputs in the columns of `--each-row FILE`"},
	{JOB_COMMANDS, "-n --ntasks -np --np",
	 "use `--nodes N` with `--tasks-per-node N` for tasks that run together, or `--array 1-N` "
	 "for independent ones"},
	{JOB_COMMANDS, "-t",
	 "use `--timeout DURATION` for a time limit, such as 90m, or `--pty` for a terminal"},
	{NULL, "-t --time --time-limit --timelimit --walltime --max-time --active-deadline-seconds",
	 "use `--timeout DURATION`, such as 90m"},

	/* Placement */
	{JOB_COMMANDS, "-p",
	 "use `--group NAME` for a partition; to reach a job's port, use `witan job forward ID "
	 "LOCAL:REMOTE`"},
	{JOB_COMMANDS "|exec", "--queue",
	 "use `--group NAME`; `witan group list` shows the groups"},
	{JOB_COMMANDS, "-w",
	 "use `--on node=NAME` for one worker, or `--directory PATH` for the working directory "
	 "(`--workdir PATH` in an image)"},
	{JOB_COMMANDS "|exec",
	 "-w --nodelist --node --node-name --worker --workers --host --hosts --machine -S "
	 "--sshlogin --sshloginfile --slf",
	 "use `--on node=NAME` for one worker, or `--group NAME` for several; `witan workers` "
	 "lists them"},
	{JOB_COMMANDS, "-l",
	 "use `--on LABEL=VALUE` to choose workers, `--kind KIND` to classify the job, or "
	 "`--tag-output` to mark each line with its rank"},
	{NULL, "-C --constraint -l --selector --node-selector --platform",
	 "use `--on LABEL=VALUE`"},
	{JOB_COMMANDS, "-x --exclude",
	 "workers cannot be excluded by name: select the others with `--on LABEL=VALUE` or "
	 "`--group NAME`"},
	{JOB_COMMANDS, "--nonall --onall --all",
	 "use `witan exec -- COMMAND` to run it on every worker"},

	/* Order and time */
	{JOB_COMMANDS, "-d",
	 "use `witan submit` to start a job without waiting for it, or `--after-ok ID` for a "
	 "dependency"},
	{"run", "--detach --bg --background --async",
	 "use `witan submit`, which prints the job's id and returns"},
	{"submit", "--detach --bg --background --async --parsable -q --quiet",
	 "leave it out: `witan submit` prints only the job's id, and returns"},
	{"submit", "-W --wait --follow --attach --fg", "use `witan run`, which waits for the job"},
	{"run", "-W --wait --follow --attach --fg",
	 "leave it out: `witan run` waits for the job and prints its output"},
	{JOB_COMMANDS, "--dependency --depend*",
	 "use `--after-ok ID`, or `--after ID` to start however that job ends"},
	{JOB_COMMANDS, "-b --begin --start --start-time --delay",
	 "use `--at TIME`, such as +10m or 14:30"},
	{JOB_COMMANDS, "--schedule --cron", ADD_A_CRON_JOB},
	{JOB_COMMANDS, "-H --hold",
	 "submit it with `--at +1h`, and hold it with `witan job stop ID`"},
	{JOB_COMMANDS, "-q",
	 "use `--priority N` instead of a QOS; `witan submit` prints only the job's id"},
	{JOB_COMMANDS, "--qos --nice --priority-class*",
	 "use `--priority N`, from 0 to 100; higher runs first"},
	{JOB_COMMANDS, "--dry-run --dryrun --test-only",
	 "use `witan plan`, which takes the same options and submits nothing"},
	{JOB_COMMANDS, "--restart --backoff-limit --attempts",
	 "use `--retries N`; without it, a command that fails is not run again"},
	{JOB_COMMANDS, "--requeue --no-requeue",
	 "use `--on-lost restart`, which is the default, or `--on-lost fail`"},
	{JOB_COMMANDS, "--signal", "use `--warn-before DURATION` with `--warn-signal SIGNAL`"},

	/* Sweeps */
	{JOB_COMMANDS, "-j --jobs -P --max-procs --parallel --parallelism --concurrency",
	 "use `--max-parallel N` with `--array` or `--each`; without it, a sweep uses all free "
	 "slots"},
	{JOB_COMMANDS, "-a",
	 "use `--array INDEXES` for indexes, or `--each-row FILE` for inputs from a table"},
	{JOB_COMMANDS, "--arg-file",
	 "use `--each-line FILE`; the command reads its line from $WITAN_LINE"},
	{JOB_COMMANDS, "--link --xapply",
	 "put the lists side by side in a CSV file with a header, and use `--each-row FILE`"},
	{JOB_COMMANDS, "--colsep --header --csv",
	 "leave it out: `--each-row FILE` reads a CSV or TSV file with a header, and replaces "
	 "{COLUMN} in the command"},
	{JOB_COMMANDS, "-I --replace -0 --null",
	 "list the inputs as `--each NAME=a,b,c` or `--each-row FILE`, and write {NAME} in the "
	 "command"},
	{JOB_COMMANDS, "--replicas --completions --count", "use `--array 1-N`"},
	{JOB_COMMANDS, "--halt --halt-on-error --fail-fast", "use `--max-failures N`"},
	{JOB_COMMANDS, "--joblog --result",
	 "use `witan run --results DIRECTORY`, which also writes a table of exit codes and times"},
	{"submit", "--results",
	 "once the job has ended, use `witan job fetch ID --results DIRECTORY`"},
	{JOB_COMMANDS, "--resume --resume-failed --retry-failed",
	 "use `witan job retry ID`, or `witan job rerun ID` to send the current files"},
	{JOB_COMMANDS, "--bar --progress --eta",
	 "leave it out: on a terminal, `witan run` and `witan job wait ID` show a sweep's "
	 "progress"},
	{JOB_COMMANDS, "-k --keep-order --line-buffer --lb --ungroup",
	 "leave it out: the output of a sweep is printed element by element, in order"},
	{JOB_COMMANDS, "--tag --tagstring",
	 "`witan logs ID` starts each line of a sweep with its index, and `witan run --results "
	 "DIRECTORY` keeps each element's output apart"},
	{JOB_COMMANDS "|exec", "--pipe --pipepart",
	 "use `--stdin` to pass all of standard input to the job"},

	/* Files, environment and output */
	{JOB_COMMANDS,
	 "--trc --transfer --transferfile --tf --basefile --bf --bcast --copy --files",
	 "use `--upload PATH` to send files, and `--download PATH` to get results back"},
	{JOB_COMMANDS, "--return", "use `--download PATH`"},
	{JOB_COMMANDS, "-v --volume --volumes-from --bind",
	 "use `--upload PATH` to send local files; with `--image`, `--mount HOST:PATH` shows a "
	 "directory of the worker"},
	{JOB_COMMANDS, "-D --chdir --cwd --wd --work-dir --working-dir",
	 "use `--directory PATH` for a directory on the worker, or `--upload .` to send this one"},
	{JOB_COMMANDS, "-e",
	 "use `--env NAME=VALUE` for a variable, or `--stderr-file PATH` for standard error"},
	{NULL, "-e --export --environment --setenv",
	 "use `--env NAME=VALUE` for each variable, or `--env NAME` to copy it from here"},
	{NULL, "--env-file", "use `--env NAME=VALUE` for each variable"},
	{JOB_COMMANDS, "-o --output --out --stdout", REDIRECT_OUTPUT},
	{JOB_COMMANDS, "--error --err --stderr", "use `--stderr-file PATH`"},
	{JOB_COMMANDS, "--health-cmd --health-check", "use `--check COMMAND`"},
	{JOB_COMMANDS, "--comment -J", "use `--name NAME`"},
	{JOB_COMMANDS, "--mail --email", "use `--mail-user ADDRESSES` with `--mail-type END`"},
	{JOB_COMMANDS "|exec", "--wrap --shell",
	 "put the command last, in a shell: `witan run -- sh -c 'COMMAND'`"},
	{JOB_COMMANDS "|exec", "--command --cmd",
	 "put the command last, as in `witan run -- COMMAND`"},
	{JOB_COMMANDS, "-A --account --wckey",
	 "leave it out: usage is charged to the job's owner; `--kind KIND` sets a category for "
	 "listings"},

	/* Containers and terminals */
	{"run", "-it -ti -itd -dit --tty",
	 "use `--pty`, as in `witan run --pty --image IMAGE -- bash`"},
	{"run", "-i --interactive",
	 "use `--pty` for a terminal, or `--stdin` to pass standard input"},
	{"job exec", "-it -ti -t --tty -i --interactive --stdin",
	 "use `--pty` for a terminal, as in `witan job exec ID --pty -- bash`; standard input is "
	 "always passed"},
	{"submit|exec", "-it -ti -i --tty --interactive --pty",
	 "use `witan run --pty -- bash` for a new job, or `witan job exec ID --pty -- bash` in a "
	 "running one"},
	{JOB_COMMANDS, "--rm --cleanup",
	 "leave it out: a job's directory and container are removed automatically"},
	{JOB_COMMANDS,
	 "--publish --publish-all --port --expose --net --network --hostname --dns --add-host",
	 "leave it out: a job shares its worker's network, and `witan job forward ID LOCAL:REMOTE` "
	 "reaches its port"},
	{JOB_COMMANDS, "--container --container-image --docker", "use `--image REFERENCE`"},
	{JOB_COMMANDS, "--container-mounts", "use `--mount HOST:PATH` with `--image`"},
	{JOB_COMMANDS, "--image-pull-policy", "use `--pull always` or `--pull if-reachable`"},
	{JOB_COMMANDS, "-u",
	 "use `--image-user USER` for a user of the image; admins can choose the worker's account "
	 "with `--user NAME`"},
	{JOB_COMMANDS,
	 "--privileged --cap-add --cap-drop --security-opt --shm-size --ipc --ulimit --init "
	 "--read-only --tmpfs",
	 "leave it out: a job cannot change how the worker isolates it"},

	/* Listings and actions */
	{"job stop|job cancel", "-t",
	 "leave it out: `witan job cancel ID` ends a job, and kills it if it ignores SIGTERM; "
	 "instead of ids, `--state STATES` selects jobs"},
	{"job stop", "--time --timeout --grace-period -s --signal",
	 "`witan job stop` only pauses a job after its current step; use `witan job cancel ID` to "
	 "end it, or `witan job signal ID SIGNAL`"},
	{"job cancel", "-s --signal -9 -KILL -TERM",
	 "use `witan job signal ID SIGNAL` to send a signal; `witan job cancel ID` ends the job"},
	{"job cancel", "-f --force --grace-period --now --time --timeout",
	 "leave it out: `witan job cancel ID` kills a job that ignores SIGTERM"},
	{"job signal", "-s --signal -[0-9]* -[A-Z][A-Z]*",
	 "the signal is an argument without a dash, as in `witan job signal ID KILL`"},
	{"job wait", "--for", "leave it out: `witan job wait ID` waits until the job has ended"},
	{"jobs|job *", "-t -s", "use `--state STATES`, such as queued,executing"},
	{"jobs|job *", "-n",
	 "use `--name NAME` for a name, or `--limit N` for a number of jobs; there are no "
	 "namespaces"},
	{"jobs|job *", "-w --nodelist --node", "use `--worker NODE`"},
	{"jobs", "-j --job --jobs --id --jobid", "use `witan job show ID`"},
	{"logs|why|job *", "-j --job --jobs --id --jobid",
	 "give the job's id as an argument, without an option"},
	{"jobs", "--start", "use `witan why ID`, which gives a job's expected start"},
	{"jobs", "-p --partition --group --queue",
	 "jobs are not listed by group: use `--worker NODE` with a member from `witan group show "
	 "NAME`"},
	{"jobs", "-l",
	 "use `--output wide` for more columns; jobs have no labels, so select them with `--name "
	 "NAME` or `--kind KIND`"},
	{"workers", "-l",
	 "use `--output wide` for more columns, or `witan members --on LABEL=VALUE` to select by "
	 "label"},
	{"jobs", "-f --filter --field-selector --selector --label",
	 "use `--state STATES`, `--name NAME`, `--user USER` or `--worker NODE`"},
	{"jobs", "-A --all-namespaces",
	 "use `--all` to include jobs that have ended; there are no namespaces"},
	{"jobs", "--pending --queued", "use `--state waiting`"},
	{"workers", "-p --partition --group", "use `witan group show NAME`"},
	{"workers", "-N --Node -a --all",
	 "leave it out: `witan workers` lists every worker on its own line"},
	{"workers", "-R --list-reasons --show-labels", "use `--output wide`"},
	{"workers", "--selector --on --label", "use `witan members --on LABEL=VALUE`"},
	{"logs", "-n -[0-9]*", "use `--tail N`"},
	{"logs", "-t", "use `--timestamps`"},
	{"logs", "-p --previous", "use `--attempt N`; `witan job attempts ID` lists them"},
	{"logs", "-c --container", "use `--step STEP`"},
	{"node drain", "--ignore-daemonsets --delete-*-data",
	 "leave it out: a drain waits for running jobs, and `--deadline DURATION` limits that"},
	{"node drain", "--timeout --grace-period", "use `--deadline DURATION`"},
	{"login", "-u --user --username",
	 "the user is an argument: `witan login USER --address HOST`"},
	{"login|user *", "-p --password",
	 "leave it out to be asked for the password, or use `--password-stdin`"},
	{"join", "--token --invite",
	 "run `witan join -` and paste the invite; `witan invite` prints one on a scheduler"},
	{"dev", "--nodes -n -N", "use `--workers N` and `--schedulers N`"},
	{NULL, "-u --me --mine --username", "use `--user USER`"},
	{NULL, "-u --user --me", "use `--owner OWNER`"},
	{"init|join", "--advertise-addr --advertise-address --listen-addr",
	 "write --advertise_ip=IP"},
	{NULL, "-S --starttime", "use `--since TIME`"},
	{NULL, "-E --endtime", "use `--until TIME`"},
	{NULL, "--last --tail", "use `--limit N`"},
	{NULL, "-f --follow -i --iterate", "use `--watch`"},
	{NULL, "-w --watch", "use `--follow`"},
	{NULL, "-y", "use `--yes`"},
	{"jobs|workers|members|* list", "-q --quiet", "use `--output name`"},
	{"jobs|workers|members|* list", "-l --long --no-trunc", "use `--output wide`"},
	{"run", "--json --format",
	 "use `witan submit -o json`, and then `witan job show ID -o json`"},
	{NULL, "--json --yaml -oyaml --format -O --Format --template --sort --sort-by -ojsonpath",
	 "use `--output json`, and jq to select or sort fields"},
	{NULL, "--csv --parsable --parsable2 -P --noheader --no-headers",
	 "use `--output csv` for scripts, or `--output name` for names or ids alone"},
	{"top", "-n -b", "to print the overview once, use `witan top | cat`"},
	{NULL, "-n --namespace -A --all-namespaces", "leave it out: there are no namespaces"},
	{NULL, "-H --host --server --context --kubeconfig --cluster --clusters -M --url",
	 "use `--address HOST` for another cluster, after `witan login USER --address HOST`"},
	{0},
};

static const struct equivalent arguments[] = {
	{"config set", "*=*", "settings are options: `witan config set --%v`"},
	{"config set", "*", "settings are options: `witan config set --%v=VALUE`"},
	{"config show", "*", "it prints all settings; use `witan config show | grep %v`"},
	{JOB_COMMANDS, "*.yaml *.yml", "witan reads no YAML: " WRITE_A_JOB_FILE},
	{"job forward", "*", "join the ports with a colon, as in `witan job forward ID 8080:80`"},
	{"job set", "*",
	 "use `--timeout DURATION` or `--priority N`; for other changes, submit the job again"},
	{"job fetch", "*",
	 "use `--to DIRECTORY`; it copies all the paths that the job was given with --download"},
	{"exec", "*",
	 "it runs on every worker: use `--on node=NAME` for one, or `witan job exec ID -- COMMAND` "
	 "for a running job"},
	{"status", "*",
	 "use `witan job show ID` for one job, or `witan jobs --name NAME`, `witan jobs --user "
	 "USER` or `witan jobs --worker NODE`"},
	{"workers|members", "*", "it lists them all; `--output wide` adds details"},
	{"worker|member|scheduler", "*",
	 "this command runs a node; to list nodes, use `witan workers` or `witan members`"},
	{"start", "*",
	 "this command runs a node; for a job, use `witan submit -- COMMAND` or `witan job retry "
	 "ID`"},
	{"top", "*", "use `witan top` alone for the cluster, or `witan job show ID` for a job"},
	{"logs|why|job show", "*", "give one job id, and no other word"},
	{0},
};

static const struct equivalent values[] = {
	{NULL, "--timeout=*:* --timeout=[0-9]*-[0-9]*",
	 "write a duration with units: 1:30:00 is `--timeout 1h30m`, and 2-00:00:00 is `--timeout "
	 "2d`"},
	{JOB_COMMANDS, "--timeout=unlimited --timeout=infinite --timeout=none",
	 "for no time limit, leave out --timeout"},
	{NULL, "--gpus=*[!0-9]*",
	 "give a number, as in `--gpus 1`; to choose a model, label the workers and add `--on "
	 "LABEL=VALUE`"},
	{JOB_COMMANDS, "--nodes=*[!0-9]*",
	 "give one number, as in `--nodes 2`, or use `--on node=NAME` for a worker by name"},
	{JOB_COMMANDS, "--max-parallel=*% --max-parallel=[+-]*",
	 "give a number of elements, as in `--max-parallel 4`; `witan workers` shows the slots"},
	{JOB_COMMANDS, "--array=*..*", "write a range as `--array 1-10`"},
	{JOB_COMMANDS, "--after=after*:* --after-ok=after*:*",
	 "give only the id: `--after-ok ID` for afterok, or `--after ID` for afterany"},
	{JOB_COMMANDS, "--after=*[0-9a-f]:* --after-ok=*[0-9a-f]:*",
	 "repeat the option for each job id"},
	{JOB_COMMANDS, "--at=now*", "write a delay as `--at +1h`"},
	{JOB_COMMANDS, "--mount=type=* --mount=*source=* --mount=*src=*",
	 "write `--mount HOST:PATH`; HOST is on the worker"},
	{JOB_COMMANDS, "--mount=[!/]*",
	 "HOST is an absolute path on the worker; to send local files, use `--upload PATH`"},
	{JOB_COMMANDS, "--user=*:* --user=[0-9]*",
	 "--user takes the name of an account on the worker; with `--image`, use `--image-user "
	 "%v`"},
	{JOB_COMMANDS, "--pull=never --pull=missing --pull=IfNotPresent",
	 "use `--pull if-reachable`; workers download only the layers that they lack"},
	{JOB_COMMANDS, "--file=*.yaml --file=*.yml", "witan reads no YAML: " WRITE_A_JOB_FILE},
	{JOB_COMMANDS, "--file=*.sh --file=*.sbatch --file=*.slurm",
	 "--file names a job file; for a script, use `witan submit --upload %v -- sh %v`"},
	{JOB_COMMANDS, "--output=*[./%]*", REDIRECT_OUTPUT},
	{NULL,
	 "--output=yaml --output=json?*[=]* --output=*template* --output=custom-columns* "
	 "--output=*%*",
	 "use `--output json`, and jq to select fields"},
	{"jobs|job *", "--state=r --state=active", "for running jobs, use `--state running`"},
	{"jobs|job *", "--state=pd", "for waiting jobs, use `--state waiting`"},
	{"jobs|job *",
	 "--state=succeeded --state=success --state=completed --state=complete --state=cd "
	 "--state=finished --state=exited",
	 "for jobs that have succeeded, use `--state executed,done`"},
	{"jobs|job *", "--state=ca", "use `--state cancelled`"},
	{"jobs", "--state=all", "use `--all`"},
	{"logs", "--tail=all --tail=-1", "leave out --tail to print all lines"},
	{NULL, "ID=*[0-9a-f]_[0-9]*", "an array element is written ID.INDEX, such as 3ce67dc0.4"},
	{NULL, "ID=*[0-9a-f]_[[]*",
	 "name each element as ID.INDEX, such as `3ce67dc0.1 3ce67dc0.2`"},
	{NULL, "ID=#*", "write a job's number with an n, such as `n2`"},
	{NULL, "ID=*,*", "separate job ids with spaces"},
	{"job *", "ID=all", "to select every job, use `--all`"},
	{NULL, "ID=*/* ID=job ID=jobs ID=pod",
	 "give the job's id alone; `witan jobs --all` lists the ids"},
	{0},
};

const struct equivalent *const equivalents[EQUIVALENT_KIND_COUNT] = {
	[EQUIVALENT_COMMAND] = commands, [EQUIVALENT_SUBCOMMAND] = subcommands,
	[EQUIVALENT_OPTION] = options,   [EQUIVALENT_ARGUMENT] = arguments,
	[EQUIVALENT_VALUE] = values,
};
