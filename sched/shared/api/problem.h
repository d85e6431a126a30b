/* The list of the cluster's problems: whatever has stopped work, or soon will.
 *
 * Nothing is stored. Every few seconds a node asks its sources what is wrong now, so an entry clears
 * by itself, and its start is the time when it first appeared. net/node/problems.h does that, and
 * sends the entries to the schedulers.
 *
 * To add a source, add a row to problem_kinds.h, and a function that reads the present state:
 *
 *     void pets_list_problems(const struct director *d, struct problem_list *list)
 *     {
 *             if (pet->is_hungry)
 *                     problem_add(list, PROBLEM_PET_HUNGRY, pet->name, "for %u days", pet->days);
 *     }
 *
 * Call it from sched/director/problems.c, sched/worker/problems.c or net/node/problems.c. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/shared/api/problem_kinds.h"

#define PROBLEM_TEXT_MAX 320u /* size of a detail or a remedy */
/* Beyond these, the entries of a kind are counted in one whose subject is PROBLEM_SUBJECT_OTHERS. So
 * a list fits in a frame, and no kind is ever missing from it. */
#define PROBLEMS_PER_KIND_MAX   100u
#define PROBLEMS_MAX            1000u
#define PROBLEM_SUBJECT_OTHERS  "(others)"
#define PROBLEM_SUBJECT_CLUSTER "cluster"

enum health_level {
	HEALTH_OK,
	HEALTH_DEGRADED,    /* jobs are scheduled, but something needs repair */
	HEALTH_UNAVAILABLE, /* jobs are not scheduled, or this node cannot take part */
};

enum problem_kind {
#define X(id, ...) id,
	PROBLEM_KINDS(X)
#undef X
		PROBLEM_KIND_COUNT,
};

/* Who finds a problem, and who is told. */
enum problem_scope {
	PROBLEM_SCOPE_NODE,     /* a node, about itself; it tells every scheduler */
	PROBLEM_SCOPE_DIRECTOR, /* the director; it tells the other schedulers */
	PROBLEM_SCOPE_VIEW,     /* each node judges for itself, and tells nobody */
};

enum problem_severity {
	PROBLEM_SEVERITY_CRITICAL, /* jobs are not scheduled, or a scheduler cannot take part */
	PROBLEM_SEVERITY_ERROR,    /* something is broken, or about to be */
	PROBLEM_SEVERITY_WARNING,  /* there is time, or only some jobs are concerned */
	PROBLEM_SEVERITY_UNKNOWN,  /* no problem, but a gap in the list */
};

struct problem_description {
	const char *name;
	const char *problem;
	const char *fix;
	enum problem_scope scope;
	enum problem_severity severity;
	enum health_level level; /* HEALTH_OK unless it is a health condition */
	uint32_t after_s;        /* a state that is normal while brief is listed after this time */
};

const struct problem_description *problem_describe(enum problem_kind kind);
/* PROBLEM_OTHER for an unknown name. */
enum problem_kind problem_kind_parse(struct bytes name);
const char *problem_severity_name(enum problem_severity severity);
/* Whether its `deadline_us` is when the director removes the absent node. */
bool problem_deadline_is_expiry(enum problem_kind kind);

/* The kind, the subject and the node identify an entry. */
struct problem {
	enum problem_kind kind;
	char subject[NAME_MAX_LEN + 1]; /* a node, a calendar entry, a group ... */
	struct id node;                 /* if the subject is a node; otherwise id_none */
	uint32_t count;                 /* 1, except for PROBLEM_SUBJECT_OTHERS */
	uint64_t since_us;              /* wall clock */
	uint64_t deadline_us;           /* wall clock: when the harm will be done; 0 if unknown */
	uint32_t after_s; /* replaces that of its kind, unless it is 0; it is not sent */
	uint64_t due_us;  /* monotonic: when its `after_s` is over; it stays on the finder's node */
	char detail[PROBLEM_TEXT_MAX];
	char remedy[PROBLEM_TEXT_MAX]; /* "" for that of its kind; see problem_remedy() */
};

/* Zeroed, it is empty. Add entries, call problem_list_finish() once, and then read `items`. */
struct problem_list {
	struct problem *items;
	uint32_t count, capacity;
	struct {
		uint32_t listed, omitted;
		uint64_t omitted_since_us;
	} kinds[PROBLEM_KIND_COUNT];
	struct problem overflow; /* what problem_add() returns for an omitted entry */
};

void problem_list_fini(struct problem_list *list);
#define AUTO_PROBLEMS __attribute__((cleanup(problem_list_fini))) struct problem_list

/* Add an entry with a formatted detail. For PROBLEM_SCOPE_NODE, `subject` is "", and the node fills
 * it in. The result is valid until the next call. The caller may set its `node`, `deadline_us`,
 * `after_s` and `remedy`, and `since_us` if the state records when the problem began. */
struct problem *problem_add(struct problem_list *list, enum problem_kind kind, const char *subject,
			    const char *format, ...) __attribute__((format(printf, 4, 5)));
/* The same, with the kind's general text as the detail. */
struct problem *problem_add_plain(struct problem_list *list, enum problem_kind kind,
				  const char *subject);
/* Add a copy of another list's entry. */
void problem_list_put(struct problem_list *list, const struct problem *problem);
/* Sort by severity, kind and subject, make the texts safe to print, and add the entries that count
 * the omitted ones. Entries with one identity become one, with all their details. */
void problem_list_finish(struct problem_list *list);

/* The following take finished lists. */

/* The entry with the identity of `wanted`, or NULL. */
const struct problem *problem_list_find(const struct problem_list *list,
					const struct problem *wanted);
/* Set each entry's `since_us` and `due_us`: as in `previous` if it is there, and otherwise from now. */
void problem_list_keep_starts(struct problem_list *list, const struct problem_list *previous,
			      uint64_t now_us, uint64_t wall_us);

/* The remedy, ready to follow. Returns `out`. */
const char *problem_remedy(const struct problem *problem, char out[PROBLEM_TEXT_MAX]);
/* Neither `witan dev` nor `witan agent` has a command that starts one scheduler. These return what
 * their user does instead, or NULL if the kind's own remedy works. */
const char *problem_remedy_under_dev(enum problem_kind kind);
const char *problem_remedy_under_agent(enum problem_kind kind);
