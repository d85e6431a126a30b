/* Workers as the director knows them: a `hand` for each. What is committed of one is only its registration; that it is
 * connected, what it holds and when it was last heard lives here, in memory, and is learnt anew by every director.
 *
 * Invariants:
 *  1. Hands stand in the order of their ids, once each; no order is taken from addresses.
 *  2. An attached hand is registered or about to be, and has a peer to send to.
 *  3. A lease counts as over only `1.1 x lease + 200 ms` after the last thing that could have begun one: the director's
 *     own beginning, the attach, its last answer to a question, its last order. Clock rates differ by 5 % at most. The same
 *     holds for a longer one, given for a restart of the agent.
 *  4. Whoever asks for a lease stands in the line; their fences never fall along it, and those without one stand last. */
#ifndef SCHED_DIRECTOR_MODEL_WORKER_TABLE_H
#define SCHED_DIRECTOR_MODEL_WORKER_TABLE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "core/base/id.h"
#include "core/machine/event.h"
#include "core/machine/notification.h"
#include "core/proto/node_info.h"
#include "sched/api/workers.h"
#include "sched/director/model/queue.h"
#include "sched/job/worker_record.h"
#include "sched/proto/worker_protocol.h"

#define PREASSIGNED_MAX 16u /* orders of one worker that wait for a slot */

struct job_entry;    /* sched/director/model/job_index.h */
struct worker_group; /* sched/director/model/worker_group.h */

/* What a person said to do with the jobs that a worker came back with after its removal. */
enum stale_job_decision {
	STALE_JOBS_UNDECIDED,
	STALE_JOBS_RESTORE,
	STALE_JOBS_DISCARD,
};

struct worker_entry {
	struct id id;
	/* from gossip */
	bool is_worker; /* its facts say so */
	bool is_scheduler;
	enum member_state member_state;
	char name[NAME_MAX_LEN + 1];
	char version[VERSION_MAX_LEN + 1];
	struct addr addr;
	char zone[NAME_MAX_LEN + 1];
	char *labels; /* k=v,k=v; NULL: none */
	uint8_t fingerprint[16];
	bool has_node_info;
	uint64_t gossip_boot; /* the node's boot, as its facts say */
	/* from the state */
	bool registered;
	uint8_t machine_boot[16];
	uint64_t registered_us;
	struct worker_admin_state admin;
	uint32_t
		pending_writes; /* batches under way that change its row: until they have landed nothing new goes there */
	/* of this directorship */
	bool linked; /* peer.link stands */
	bool attached;
	bool accepted;      /* ATTACHED went out: orders may follow it */
	bool must_reattach; /* a job it holds was changing when it attached: it must attach once more */
	bool backing_off;          /* it refused an attempt a moment ago */
	uint64_t backoff_until_us; /* until then */
	uint32_t
		backoff_ms; /* so long, since its machine lacks something; 0: nothing that we know of */
	char *shortage;     /* that, in words, while it rests for it; NULL: it does not */
	const char *attach_error; /* its last ATTACH, and why; NULL: it was not */
	bool restarting;          /* its agent ends, and is started again */
	bool needs_announcement; /* the stream fell on which it may have been told that we direct */
	struct peer peer;
	uint64_t boot;
	uint64_t attach_serial;     /* of its last ATTACH in that boot */
	bool inventory_unconfirmed; /* that may be of an agent that is no more */
	bool machine_rebooted; /* its machine began anew, and that was not yet held against all its jobs */
	uint64_t confirmed_boot;                /* the boot of one that was doubted, and lives */
	enum stale_job_decision stale_decision; /* by a person, about what it came back with */
	uint32_t slots;
	char *config_mismatch; /* settings that must be identical and are not, in words; NULL: none */
	bool reports_config; /* it said what its settings are: its fingerprint alone decides nothing */
	bool attached_with_attempts; /* attempts, when it attached */
	uint32_t capabilities;       /* attempts to these terms (sched/proto/exec_options.h) */
	bool unhealthy;
	char *self_test_detail; /* what its self-test found; NULL: nothing */
	uint64_t last_contact_us;
	uint64_t lease_start_us; /* what a lease could have begun at */
	uint64_t
		grace_until_us; /* until then one could run that was given for a restart; 0: none was */
	uint64_t lease_requested_us; /* its question, by its own clock */
	uint32_t load;               /* as it told then */
	uint64_t lease_fence;        /* the fence that must answer first; 0: none begun */
	bool wants_lease;
	bool in_lease_queue; /* stands in the crew's line of those who ask, or asked */
	TAILQ_ENTRY(worker_entry) lease_link;
	uint32_t schema_version; /* that its program knows (sched/state/schema_version.h) */
	/* jobs that hold a slot here, and how many: kept by the ledger */
	LIST_HEAD(, job_entry) jobs;
	uint32_t used_slots;
	uint32_t
		preassigned; /* of them, whose orders wait for a slot: sched/director/control/preassign.c */
	uint64_t preassign_progress_us; /* since then none of those went on */
	uint32_t short_attempts;        /* so many of its last attempts were over at once */
	struct job_queue *
		pinned_jobs; /* jobs that wait for this one, where their steps share a directory; NULL: none ever did */
	LIST_ENTRY(worker_entry) pinned_link;
	bool in_pinned_list;
	uint8_t last_availability; /* enum room, at the last look: sched/director/placement/placement.h */
};

struct worker_table {
	struct worker_entry **entries; /* by id */
	uint32_t count;
	uint32_t capacity;
	uint8_t fingerprint[16];                        /* our own; all zero: not compared */
	char incompatible_reason[CONFIG_DIFF_MAX + 16]; /* why the last one was that */
	LIST_HEAD(, worker_entry)
	pinned; /* whom jobs wait for alone, and some more: who looks through them lets these go */
	uint32_t schema_version;                /* of the state: who knows less gets nothing new */
	TAILQ_HEAD(, worker_entry) lease_queue; /* who asks for a lease, in the order of asking */
	uint64_t
		version; /* rises when a hand comes, goes, or has another name, zone, role or label */
	struct worker_group **groups; /* by name; the first is `all` */
	uint32_t group_count;
};

void worker_table_init(struct worker_table *table, const uint8_t fingerprint[16]);
void worker_table_fini(struct worker_table *table);
struct worker_entry *worker_table_find(const struct worker_table *table, struct id id);
/* Finds or makes; NULL when there are WORKER_TABLE_MAX already. */
struct worker_entry *worker_table_add(struct worker_table *table, struct id id);
/* Its row is gone: the hand goes, too, unless it is there, or something is left to know of it. */
void worker_table_remove_if_unused(struct worker_table *table, struct worker_entry *worker);
/* Index of the first hand whose id is greater than `after`; `count` when there is none. */
uint32_t worker_table_upper_bound(const struct worker_table *table, struct id after);

/* Whether every worker that is attached knows that level, and, if `all`, none that lives is still to come. */
bool worker_table_supports_schema(const struct worker_table *table, uint32_t schema_version,
				  bool require_all_attached);
/* Where jobs wait for this worker alone; it stands among the crew's `homes` from now on. */
struct job_queue *worker_table_pinned_queue(struct worker_table *table,
					    struct worker_entry *worker);
/* The first of them; NULL: none does. */
struct queue_node *worker_entry_first_pinned(const struct worker_entry *worker);

/* True when what a job may ask of it has changed: the crew's version is to rise. */
bool worker_entry_update_member(struct worker_entry *worker, enum member_state state,
				const struct node_info *info);
/* What must be identical differs, as `why` says; "": nothing does. */
void worker_table_set_config_mismatch(struct worker_table *table, struct worker_entry *worker,
				      const char *reason);
void worker_entry_attach(struct worker_entry *worker, const struct attach_request *attach,
			 const struct peer *peer, uint64_t now_us);
void worker_entry_detach(struct worker_entry *worker);
/* It is attached, and what it showed was held against all that is known. */
bool worker_entry_is_reconciled(const struct worker_entry *worker);
enum worker_status worker_entry_status(const struct worker_table *table,
				       const struct worker_entry *worker);

/* Whether people are told of it: a scheduler's own worker that offers nothing is none to speak of. */
bool worker_entry_is_listed(const struct worker_entry *worker);
/* Drained: it may go. */
bool worker_entry_is_drained(const struct worker_entry *worker);
/* Why nothing new begins there although it is connected, or what a person has to know of it; "": nothing. */
#define WORKER_ENTRY_REASON_MAX 224u
const char *worker_entry_status_reason(const struct worker_table *table,
				       const struct worker_entry *worker,
				       char out[WORKER_ENTRY_REASON_MAX]);
/* Takes new ones at all, now. */
bool worker_entry_is_schedulable(const struct worker_table *table,
				 const struct worker_entry *worker);
/* May take one more attempt now. */
bool worker_entry_has_free_slot(const struct worker_table *table,
				const struct worker_entry *worker);
/* Connected and enabled, with every slot in use. */
bool worker_entry_is_full(const struct worker_table *table, const struct worker_entry *worker);
/* May be given one more than it has slots for, to begin when one of them is free: its jobs are over at once, so that is soon. */
bool worker_entry_can_preassign(const struct worker_table *table,
				const struct worker_entry *worker);
/* The same for a job whose steps share a directory there: one that drains ends such jobs, one at a time. */
bool worker_entry_can_run_pinned(const struct worker_table *table,
				 const struct worker_entry *worker);
/* What keeps it from that, in a few words; NULL: nothing. */
const char *worker_entry_reject_reason(const struct worker_table *table,
				       const struct worker_entry *worker);
/* Thousandths in use of what it has least of. */
uint32_t worker_entry_load(const struct worker_entry *worker);
/* It refused an attempt, and gets nothing new for a while; `lacks`: what its machine lacks, "": nothing. That is seldom over in
 * a second, so each such rest is twice as long as the one before, until something begins there. */
void worker_entry_start_backoff(struct worker_entry *worker, const char *shortage, uint64_t now_us);
void worker_entry_end_backoff(struct worker_entry *worker);
/* Its name, or its id while nobody told the name. Into `out`, returned. */
const char *worker_entry_name(const struct worker_entry *worker, char out[NAME_MAX_LEN + 1]);
/* When it has missed two questions for its lease: it is cut off, or hangs. By then it has given up its director, too. */
uint64_t worker_entry_contact_deadline_us(const struct worker_entry *worker, uint32_t lease_ms);
/* When whatever it runs has surely ended, if nothing is heard. */
uint64_t worker_entry_lease_expiry_us(const struct worker_entry *worker, uint32_t lease_ms);
/* It asks for a lease, and stands last in the line, once. */
void worker_table_request_lease(struct worker_table *table, struct worker_entry *worker,
				uint64_t lease_requested_us);
/* Those who asked since the last fence wait for this one. */
void worker_table_set_lease_fence(struct worker_table *table, uint64_t token);
/* Takes the next one out that waited for this fence; NULL when there is none left. Fences end in their order. */
struct worker_entry *worker_table_pop_fenced(struct worker_table *table, uint64_t token);
/* A lease may begin now. */
void worker_entry_renew_lease(struct worker_entry *worker, uint64_t now_us);
/* And one as long as its row says, for a restart. */
void worker_entry_renew_grace(struct worker_entry *worker, uint64_t now_us);

typedef bool worker_filter(const struct worker_entry *worker);

/* Count the workers that match `text` and pass `filter` (NULL for all), and store the first in
 * `out`. `text` must not be empty. */
uint32_t worker_table_match_name(const struct worker_table *table, const char *text,
				 worker_filter *filter, struct worker_entry **out);
uint32_t worker_table_match_id_prefix(const struct worker_table *table, const char *text,
				      worker_filter *filter, struct worker_entry **out);
/* Match by name, or by id prefix if no name matches. */
uint32_t worker_table_find_by_name(const struct worker_table *table, const char *text,
				   worker_filter *filter, struct worker_entry **out);

/* Iteration over the workers that may have pinned jobs. */
static inline struct worker_entry *worker_table_first_pinned(const struct worker_table *table)
{
	return LIST_FIRST(&table->pinned);
}

static inline struct worker_entry *worker_table_next_pinned(const struct worker_entry *worker)
{
	return LIST_NEXT(worker, pinned_link);
}

/* Take a worker whose pinned queue is empty off that list. */
void worker_table_unlist_pinned(struct worker_table *table, struct worker_entry *worker);

#endif
