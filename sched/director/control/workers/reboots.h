/* Carries out rolling reboots: applies sched/director/model/reboot_plan.h to the worker records, and
 * sends the tickets.
 *
 * A ticket is sent only after REBOOT_RESTARTING has committed, and names the boot id of the request.
 * So no director, and no restored backup, reboots a machine twice for one request. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/reboot_plan.h"
#include "sched/director/model/worker_table.h"

struct director;
struct principal;
struct problem_list;
struct reboot_request;

extern const struct director_module reboots_module;

/* Call when workers' records have been applied or loaded. */
void reboots_wake(struct director *d);
/* Handle FRAME_REBOOT_FAILED. */
void reboots_handle_failure(struct director *d, const struct event *event);
void reboots_list_problems(const struct director *d, struct problem_list *list);

/* Change the state, and stage the worker's record. */
void reboots_stage(struct director *d, struct worker_entry *worker, enum reboot_state next);
/* Make the worker part of a request, and stage its record. */
void reboots_start(struct director *d, struct worker_entry *worker,
		   const struct reboot_request *args, const struct principal *caller);
/* The same for a worker whose reboot was stopped. It keeps its options. */
void reboots_resume(struct director *d, struct worker_entry *worker,
		    const struct reboot_request *args);
/* The caller stages the worker's record. */
void reboots_cancel_if_failed(struct director *d, struct worker_entry *worker);
/* Whether its machine has booted since the request. */
bool reboots_has_booted(const struct worker_entry *worker);
enum store_duty reboots_store_duty(const struct director *d, const struct worker_entry *worker);

#define REBOOT_DETAIL_MAX 256u
/* What the worker's reboot waits for, or why it has failed; else "". Returns `out`. */
const char *reboots_describe(const struct director *d, const struct worker_entry *worker,
			     char out[REBOOT_DETAIL_MAX]);
