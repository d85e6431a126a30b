/* The keeper's connections to witan-launcher, which is the parent of the jobs that run as real
 * accounts. Each such job has a connection, which the next one reuses. */
#pragma once

#include "sched/shared/proto/messages/launcher_protocol.h"
#include "sched/shared/proto/messages/reboot_protocol.h"
#include "sched/shared/proto/messages/self_test.h"
#include "sched/worker/spawn/exec.h"

struct launcher_client;

/* What the launcher answered to the last probe. */
struct launcher_status {
	uint32_t capabilities;
	struct self_test test;
	char directory[CONFIG_PATH_MAX + 1]; /* launcher_dir, or "" */
	char exposed_file[128];              /* see keeper_status.h */
};

/* Probes the launcher, if its socket exists, and waits briefly for the answer. */
struct launcher_client *launcher_client_open(const char *node, const char *data_dir);
void launcher_client_close(struct launcher_client *c);
/* Readable when launcher_client_next_exit() has work. */
int launcher_client_fd(const struct launcher_client *c);

/* Probe no later than `due_us`. The launcher then also removes the shared workdirs that the worker
 * has released. While it is installed, probes repeat by themselves. */
void launcher_client_schedule_probe(struct launcher_client *c, uint64_t due_us);
uint64_t launcher_client_deadline_us(const struct launcher_client *c);
void launcher_client_turn(struct launcher_client *c, uint64_t now_us);
const struct launcher_status *launcher_client_status(const struct launcher_client *c);
/* True, once, if its capabilities or its test have changed. */
bool launcher_client_take_status(struct launcher_client *c, struct launcher_status *out);

/* Pass on the agent's message if it is KEEPER_REBOOT, and otherwise return false. Does not wait. */
bool launcher_client_reboot(struct launcher_client *c, struct bytes message);
/* True, once, if that reboot has failed. `out` is the message for the agent. */
bool launcher_client_take_reboot_failure(struct launcher_client *c, struct reboot_message *out);

/* Returns a connection for the plan's job, or -1, which launcher_client_start() reports. */
int launcher_client_connect(struct launcher_client *c, const struct launch_plan *plan);
/* Start the plan's job on that connection, which is closed on failure. Blocks; for any thread. */
struct launch_result launcher_client_start(const struct launcher_client *c, int fd,
					   const struct launch_plan *plan);
/* Record the running job of a slot. launcher_client_next_exit() then reports its end, even if it
 * has done so before. */
void launcher_client_add_job(struct launcher_client *c, uint64_t token, int fd);
void launcher_client_signal(int fd, bool force);
/* Only for a job whose launch_result has `reports_oom`. */
void launcher_client_warn_of_oom(int fd);
/* The connection of a job that has ended, or -1. */
int launcher_client_next_exit(struct launcher_client *c);
/* Read how it ended. False if the launcher was lost instead. With `awaits_packer`, the connection
 * stays the slot's until its packer is started or given up. */
bool launcher_client_finish(struct launcher_client *c, uint64_t token, struct launcher_reply *out);
void launcher_client_give_up_packer(struct launcher_client *c, uint64_t token);

/* A blocking connection for a process other than the keeper, or -1. */
int launcher_client_dial(void);

/* Send a SCAN_MEMORY, and wait for as long as that takes. Several threads may do so at once. */
bool launcher_client_scan_memory(struct launcher_request *request, struct launcher_reply *reply);
