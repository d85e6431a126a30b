/* The table of the kinds of problem. sched/shared/api/problem.h explains how to add one.
 *
 * The columns are: id, name, scope, severity, the problem in general terms, the remedy, and other
 * members of struct problem_description by name. The name is wire format, and a label of a metric.
 * In a remedy, NAME stands for the entry's subject, and NODE_ID for the short id of its node. */
#pragma once

/* clang-format off */
#define PROBLEM_KINDS(X) \
	/* --- the conditions of sched/shared/api/health.h --- */ \
	X(PROBLEM_SPLIT_BRAIN, "split-brain", VIEW, CRITICAL, \
	  "scheduling is paused because two generations exist", \
	  "run `witan store`, then retire one", .level = HEALTH_UNAVAILABLE) \
	X(PROBLEM_LOSS_UNCONFIRMED, "loss-unconfirmed", VIEW, CRITICAL, \
	  "too few voters are reachable", \
	  "restart the missing voters; if they are permanently lost: witan director confirm-loss", \
	  .level = HEALTH_UNAVAILABLE) \
	X(PROBLEM_NO_QUORUM, "no-quorum", VIEW, CRITICAL, \
	  "too few voters are reachable and able to write", \
	  "restart the missing voters, which `witan director` lists; if one runs but has lost its " \
	  "replica, stop it, run `witan director confirm-loss`, and start it again", \
	  .level = HEALTH_UNAVAILABLE) \
	X(PROBLEM_NO_DIRECTOR, "no-director", VIEW, CRITICAL, "no director is reachable", \
	  "start a scheduler", .level = HEALTH_UNAVAILABLE) \
	X(PROBLEM_HELD, "held", VIEW, CRITICAL, \
	  "scheduling is paused because the director was stopped", \
	  "start the stopped director again, or witan director switch-over", \
	  .level = HEALTH_UNAVAILABLE) \
	X(PROBLEM_ISOLATED, "isolated", VIEW, CRITICAL, "this node sees no other member", \
	  "witan doctor", .level = HEALTH_UNAVAILABLE) \
	X(PROBLEM_NO_STORE, "empty", NODE, CRITICAL, "the scheduler has no cluster state yet", \
	  "start the machine where `witan init` ran, or the others that run `witan agent`; " \
	  "if the cluster exists already, restore its quorum; see the log", \
	  .level = HEALTH_UNAVAILABLE) \
	X(PROBLEM_DISK_FAULT, "fault", NODE, CRITICAL, \
	  "the scheduler's disk is full, over quota, stalled or has failed", \
	  "check that scheduler's disk and log (of a service: journalctl -t witan)", \
	  .level = HEALTH_UNAVAILABLE) \
	X(PROBLEM_DATABASE_FAULT, "database-fault", NODE, CRITICAL, \
	  "the scheduler cannot use its database", \
	  "`witan store` shows the cause; `witan doctor` tests the connection", \
	  .level = HEALTH_UNAVAILABLE) \
	X(PROBLEM_STORE_DAMAGED, "store-damaged", NODE, CRITICAL, \
	  "the scheduler's replica is damaged; keep its store/, and run `witan doctor` there", \
	  "keep store/, and start the other voters; if they have no quorum, stop this node and run " \
	  "`witan director confirm-loss` on an intact scheduler; if none is left, stop it and run " \
	  "`witan store salvage --check`", .level = HEALTH_UNAVAILABLE) \
	X(PROBLEM_VOTER_DOWN, "voter-down", VIEW, ERROR, "a voter is unreachable or cannot write", \
	  "find the missing voter: witan director", .level = HEALTH_DEGRADED) \
	X(PROBLEM_NO_STANDBY, "no-standby", VIEW, ERROR, "no standby can take over", \
	  "start or repair a second scheduler", .level = HEALTH_DEGRADED) \
	X(PROBLEM_NO_REDUNDANCY, "no-redundancy", VIEW, ERROR, "there is no spare voter", \
	  "start another scheduler", .level = HEALTH_DEGRADED) \
	X(PROBLEM_SELF_TEST_FAILED, "self-test-failed", NODE, ERROR, \
	  "this node failed its job self-test", "run `witan doctor` on that machine", \
	  .level = HEALTH_DEGRADED) \
	X(PROBLEM_UNHEALTHY, "unhealthy", NODE, ERROR, \
	  "this node's disk or disk quota is full, or its health check or a hook fails", \
	  "fix the cause; the worker then takes jobs again by itself", .level = HEALTH_DEGRADED) \
	X(PROBLEM_UDP_BLOCKED, "udp-blocked", NODE, WARNING, \
	  "UDP to or from this node is blocked, so gossip uses TCP", \
	  "allow UDP on the gossip ports; `witan doctor` tests them", .level = HEALTH_DEGRADED) \
	X(PROBLEM_RELAYED, "relayed", NODE, ERROR, \
	  "this node reaches the director only through another scheduler", \
	  "repair the network path to the director; `witan doctor` tests it", \
	  .level = HEALTH_DEGRADED) \
	\
	/* --- a node's machine --- */ \
	X(PROBLEM_DISK_FULL, "disk-full", NODE, ERROR, "the disk of its data directory is full", \
	  "free some space on that disk") \
	X(PROBLEM_DISK_LOW, "disk-low", NODE, WARNING, \
	  "the disk of its data directory is nearly full", "free some space on that disk") \
	X(PROBLEM_INODES_FULL, "inodes-full", NODE, ERROR, \
	  "the disk of its data directory has no free inodes", \
	  "delete files on that disk; `du --inodes -x` finds them") \
	X(PROBLEM_INODES_LOW, "inodes-low", NODE, WARNING, \
	  "the disk of its data directory has few free inodes", \
	  "delete files on that disk; `du --inodes -x` finds them") \
	X(PROBLEM_MEMORY_FULL, "memory-full", NODE, WARNING, \
	  "its memory has run out, so it starts no more jobs", \
	  "find what uses the memory there, such as files left in /dev/shm; " \
	  "give large jobs --memory") \
	X(PROBLEM_STORE_RESERVE, "store-reserve", NODE, ERROR, \
	  "its replica stops once the reserved log space is used up", \
	  "free some space on the disk of its data directory now") \
	X(PROBLEM_STATE_DROPPED, "state-dropped", NODE, ERROR, \
	  "it was confirmed as lost, and the cluster may lack its last jobs and other changes", \
	  "run `witan store dropped` there, as root or the node's user: it lists the jobs to submit " \
	  "again, and says how to clear this entry") \
	X(PROBLEM_FILES_FULL, "files-full", NODE, WARNING, \
	  "it is near its limit of stored files, where it refuses uploads", \
	  "raise files_max there, let jobs with uploads end, fetch replicated results, or archive " \
	  "failed jobs with checkpoints") \
	X(PROBLEM_DATA_DIR_FAILED, "data-dir-failed", NODE, ERROR, \
	  "its data directory is read-only, hangs or has failed", \
	  "see `dmesg` there, and repair or remount the file system") \
	X(PROBLEM_CONFIG_INVALID, "config-invalid", NODE, ERROR, \
	  "its configuration is invalid, so it can neither reload nor restart", \
	  "correct the file; `witan doctor` there checks it") \
	X(PROBLEM_ADDRESS_LOST, "address-lost", NODE, ERROR, \
	  "its private address is gone from the machine", \
	  "restore the address, or restart the node to select another") \
	X(PROBLEM_HEARS_NOBODY, "hears-nobody", VIEW, WARNING, \
	  "it has heard from no other member for a few seconds", \
	  "check its network, and whether the other machines run") \
	X(PROBLEM_CLONED, "cloned", NODE, ERROR, "another node runs with its identity", \
	  "stop the clone, empty its data directory, and join it again") \
	X(PROBLEM_NO_DESCRIPTORS, "no-descriptors", NODE, ERROR, \
	  "it is out of file descriptors, and refuses connections", \
	  "raise LimitNOFILE in its systemd unit, or ulimit -n") \
	X(PROBLEM_LOG_FAILING, "log-failing", NODE, WARNING, "it is losing log entries", \
	  "free some space for its log, or repair the program that reads it") \
	X(PROBLEM_DISCOVERY_FAILED, "discovery-failed", NODE, WARNING, \
	  "a discovery mechanism fails", "see `witan discovery` there", .after_s = 20) \
	X(PROBLEM_HTTPS_FAILED, "https-failed", NODE, ERROR, "it cannot serve the HTTPS API", \
	  "correct this, then restart the scheduler") \
	X(PROBLEM_CERTIFICATE_EXPIRING, "certificate-expiring", NODE, ERROR, \
	  "a certificate expires within a week", "renew public_cert_file, then reload the scheduler") \
	X(PROBLEM_CLOCK_SKEW, "clock-skew", NODE, WARNING, "its clock differs from the director's", \
	  "on both machines: sudo timedatectl set-ntp true") \
	X(PROBLEM_PROLOG_FAILED, "prolog-failed", NODE, ERROR, \
	  "its prolog fails, so it takes no new jobs of that job's owner", \
	  "fix the cause; the worker repeats the prolog, and then takes jobs again") \
	X(PROBLEM_EPILOG_FAILED, "epilog-failed", NODE, ERROR, \
	  "its epilog fails, so it takes no new jobs", \
	  "fix the cause; the worker repeats the epilog, and then takes jobs again") \
	X(PROBLEM_ROOT_COMMAND_EXPOSED, "root-command-exposed", NODE, WARNING, \
	  "root runs a file that another user can change", \
	  "move it to a directory that only root can write, such as /usr/local/sbin, and give it to root") \
	X(PROBLEM_SETUP_FAILING, "setup-failing", NODE, WARNING, "jobs cannot be set up there", \
	  "repair the mount, directory or device that they need, then retry them") \
	X(PROBLEM_JOB_UNKILLABLE, "job-unkillable", NODE, WARNING, \
	  "a job has outlived SIGKILL, as when a mount or a device hangs", \
	  "`ps -eo pid,stat,wchan,cmd` there shows what it waits for; repair that, or reboot " \
	  "the machine") \
	X(PROBLEM_JOB_OVERDUE, "job-overdue", NODE, WARNING, \
	  "a job's start or end, or the move of its results, makes no progress", \
	  "see that worker's log, and `witan why` for the job", .after_s = 45) \
	X(PROBLEM_JOBS_AT_RISK, "jobs-at-risk", NODE, ERROR, \
	  "it has no director, so its jobs will be killed", \
	  "start a scheduler, or repair the network path to it, before then", .after_s = 3) \
	\
	/* --- nodes, as a scheduler sees them --- */ \
	X(PROBLEM_SCHEDULER_DOWN, "scheduler-down", VIEW, ERROR, "down or unreachable", \
	  "start it, or if it is gone: witan node remove NODE_ID") \
	X(PROBLEM_WORKER_DOWN, "worker-down", VIEW, ERROR, "down or unreachable", \
	  "start it, or if it is gone: witan node remove NODE_ID") \
	X(PROBLEM_WORKER_ABSENT, "worker-absent", VIEW, WARNING, \
	  "it was shut down, and has not come back", \
	  "start it; if it is to stay off: witan node disable NODE_ID; if it is gone: witan node remove NODE_ID", \
	  .after_s = 45) \
	X(PROBLEM_WORKER_DISCONNECTED, "worker-disconnected", DIRECTOR, ERROR, \
	  "not connected to the director", "run `witan doctor` on that machine", .after_s = 5) \
	X(PROBLEM_WORKER_INCOMPATIBLE, "worker-incompatible", DIRECTOR, ERROR, \
	  "its settings or its version differ from the director's", \
	  "match the director's settings and version there") \
	X(PROBLEM_WORKER_UNHEALTHY, "worker-unhealthy", DIRECTOR, ERROR, \
	  "it is unhealthy, and has not reported why", "run `witan doctor` on that machine") \
	X(PROBLEM_WORKER_REFUSING, "worker-refusing", DIRECTOR, WARNING, \
	  "it refuses jobs for lack of a resource", "free that resource; it then takes jobs again", \
	  .after_s = 10) \
	X(PROBLEM_WORKER_PAUSED, "worker-paused", DIRECTOR, WARNING, \
	  "an owner's jobs fail quickly there, so it is paused for that owner", \
	  "find the cause in the logs of those jobs; after a repair: witan node enable NODE_ID", \
	  .after_s = 10) \
	X(PROBLEM_STALE_JOBS, "stale-jobs", DIRECTOR, ERROR, "it came back after removal with jobs", \
	  "witan node restore NODE_ID, or witan node discard NODE_ID") \
	X(PROBLEM_REBOOT_FAILED, "reboot-failed", DIRECTOR, ERROR, \
	  "it has not come back from `witan node reboot`", \
	  "boot or repair the machine; to give up its reboot: witan node reboot --cancel NODE_ID") \
	X(PROBLEM_REBOOTS_STOPPED, "reboots-stopped", DIRECTOR, WARNING, \
	  "a failure has stopped a rolling reboot", \
	  "witan node reboot --resume --all, or witan node reboot --cancel --all") \
	X(PROBLEM_WINDOW_BUSY, "window-busy", DIRECTOR, WARNING, \
	  "jobs run during a maintenance window, or are expected to", \
	  "see `witan window jobs NAME`; cancel or requeue them, or move the window") \
	X(PROBLEM_UPGRADE_UNFINISHED, "upgrade-unfinished", VIEW, WARNING, \
	  "newer features are off until every node is upgraded", \
	  "upgrade and restart the other nodes; `witan members -o wide` has their versions") \
	X(PROBLEM_OLD_KEEPER, "old-keeper", NODE, WARNING, \
	  "the keeper of an earlier release still runs, so jobs there lack newer features", \
	  "witan node drain NODE_ID --wait --force, then witan node enable NODE_ID", .after_s = 30) \
	\
	/* --- jobs --- */ \
	X(PROBLEM_NO_WORKER, "no-worker", DIRECTOR, WARNING, \
	  "jobs are queued, and no worker in service can run them", \
	  "add or enable a worker that fits, or cancel them; `witan why` explains each", \
	  .after_s = 30) \
	X(PROBLEM_CANNOT_ISOLATE, "cannot-isolate", DIRECTOR, WARNING, \
	  "jobs are queued, because they need isolation and no worker for them can provide it", \
	  "fix the cause and restart that worker; or if its users trust each other, set " \
	  "job_isolation = no there; or if the login is its user's own: witan user link LOGIN ACCOUNT", \
	  .after_s = 10) \
	X(PROBLEM_OVERDUE, "overdue", DIRECTOR, WARNING, \
	  "a connection, reboot or key rotation makes no progress", \
	  "see the log of the node that it waits for, and run `witan doctor` there", .after_s = 45) \
	X(PROBLEM_RESULTS_FULL, "results-full", DIRECTOR, WARNING, \
	  "jobs that save results wait for room, or soon will", \
	  "fetch or delete results, or archive failed jobs with checkpoints: see `witan node " \
	  "results NODE`") \
	X(PROBLEM_CHECKPOINT_UNSTORED, "checkpoint-unstored", DIRECTOR, WARNING, \
	  "jobs wait for their owner, because their only checkpoint cannot be used", \
	  "fix the cause, then resume or retry them") \
	X(PROBLEM_FILES_SINGLE, "files-single", DIRECTOR, WARNING, \
	  "needed files are on only one scheduler", \
	  "wait for the copies, or make room on the other schedulers: see files_max", \
	  .after_s = 30) \
	X(PROBLEM_FILES_UNAVAILABLE, "files-unavailable", DIRECTOR, ERROR, \
	  "needed files are on no running scheduler", \
	  "start the schedulers that are down; if they are gone, remove them with --force, and " \
	  "submit or put the work again", \
	  .after_s = 10) \
	X(PROBLEM_RESULTS_SINGLE, "results-single", DIRECTOR, WARNING, \
	  "unfetched results are only on their workers", \
	  "fetch or delete them, or raise files_max; `witan jobs --results` lists all results", \
	  .after_s = 45) \
	X(PROBLEM_STATE_FULL, "state-full", DIRECTOR, ERROR, \
	  "the cluster is near its limit of jobs or of state, where it refuses submissions", \
	  "let the queue drain, or cancel jobs") \
	X(PROBLEM_ALWAYS_DOWN, "always-down", DIRECTOR, ERROR, "a job with `always` is not running", \
	  "see `witan why` and `witan logs` for that job; cancel it if it is no longer wanted", \
	  .after_s = 2) \
	X(PROBLEM_CALENDAR_FAILED, "calendar-failed", DIRECTOR, WARNING, "its latest run failed", \
	  "correct the cause, then: witan calendar run NAME") \
	X(PROBLEM_CALENDAR_BLOCKED, "calendar-blocked", DIRECTOR, WARNING, \
	  "its runs are skipped, because an earlier one has not ended", \
	  "cancel that job if it hangs, and give the entry a timeout", .after_s = 10) \
	X(PROBLEM_SERVICE_FAILING, "service-failing", DIRECTOR, WARNING, "its latest runs all failed", \
	  "see the logs of its jobs; then run it, or put it again") \
	\
	/* --- the list itself --- */ \
	X(PROBLEM_OTHER, "other", NODE, ERROR, "a problem that only a newer release can name", \
	  "upgrade this node") \
	X(PROBLEM_UNKNOWN, "unknown", VIEW, UNKNOWN, "part of the list cannot be known", \
	  "fix the other problems first")
/* clang-format on */
