/* Decides which Unix account a job runs as, and signs that for the worker's launcher. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/shared/proto/messages/hook_order.h"
#include "sched/shared/proto/messages/launch_ticket.h"
#include "sched/shared/proto/messages/worker_protocol.h"

struct director;
struct job;
struct job_spec;
struct reply_target;
struct worker_entry;

extern const struct director_module launch_tickets_module;

/* Only in secure mode. */
bool launch_tickets_are_possible(const struct director *d);
/* Audit a submission that names its user. `witan exec` submits the same job for every worker, which
 * would flush the audit log, so repeats within ten seconds share a record. */
void launch_tickets_audit(struct director *d, const struct job_spec *spec,
			  const struct reply_target *request);

/* Whether the service may run under the account of the owner with this key. */
bool launch_tickets_trust_service(const struct director *d, const char *name,
				  const char *owner_key);
/* Returns NULL, or why the job must not run on this worker. */
const char *launch_tickets_refusal(const struct director *d, const struct worker_entry *worker,
				   const struct job *job);
/* Set assignment->ticket, which borrows from `storage`, if the worker's launcher is to start this
 * assignment of `job`. Call it last: the ticket covers the other members. Uses d->scratch.body. */
void launch_tickets_attach(struct director *d, const struct worker_entry *worker,
			   const struct job *job, struct assignment *assignment,
			   uint8_t storage[LAUNCH_TICKET_MAX]);
/* A ticket for reboot_command, which borrows from `storage`. Uses d->scratch.body. */
struct bytes launch_tickets_sign_reboot(struct director *d, const struct worker_entry *worker,
					uint64_t serial, uint8_t storage[LAUNCH_TICKET_MAX]);

struct hook_storage {
	uint8_t job[HOOK_JOB_MAX];
	uint8_t ticket[LAUNCH_TICKET_MAX];
};

/* Describe the attempt to a worker that has hooks, and sign that in secure mode. The assignment
 * borrows from `storage`. Uses d->scratch.body. */
void launch_tickets_attach_hooks(struct director *d, const struct worker_entry *worker,
				 const struct job *job, struct assignment *assignment,
				 struct hook_storage *storage);
