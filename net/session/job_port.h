/* Connects to a loopback port, but only if the job listens on it.
 *
 * The listeners are checked before connecting, and again before the first byte is copied. A
 * connection that has been accepted by then must be open in a process of the job. One that has not
 * is queued at a listener that passed the second check, because closing a listener resets its queue.
 * So if another program takes the port in between, it sees a connection without data.
 *
 * A process that is undumpable or has another uid hides its descriptors. A socket that no process is
 * seen to have is the job's if it was created in the job's cgroup, and the hidden processes there that
 * can have created it are all the job's. The cgroup alone proves nothing: jobs may share it, and a
 * socket can outlast an earlier job of the same slot. */
#pragma once

#include "net/session/channels.h"
#include "sched/worker/os/process_tree.h"

struct job_port {
	uint16_t port;
	struct channels *channels;
	struct process_tree tree;
	int32_t holder; /* the process that had the last socket; it is searched first */
	uint64_t holder_start_ticks;
	uint64_t cgroup_id; /* of the sockets that the job creates; 0: unknown */
	bool has_own_cgroup;
	int diag_fd;
};

/* `leader` is the job's first process. The caller must be in the job too. */
void job_port_init(struct job_port *p, struct channels *channels, uint16_t port, int32_t leader);
/* Start a connection for a new channel, or tell the client why not. */
void job_port_connect(struct job_port *p, uint32_t channel_id);
/* Approve or reset a channel whose connection attempt has ended. */
void job_port_connected(struct job_port *p, struct channel *channel);
