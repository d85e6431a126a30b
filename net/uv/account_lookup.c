/* A cache of account names, filled by getpwuid_r() on other threads. */
#include "net/uv/account_lookup.h"

#include <pwd.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "net/uv/blocking_pool.h"

#define NAME_TTL_MS      5000u /* short, since a deleted account's uid may be reused */
#define WAIT_MAX_MS      2000u
#define CHECK_MS         250u
#define ENTRIES_MAX      4096u
#define PASSWD_TEXT_SIZE 16384u

struct entry {
	struct blocking_task task; /* the pool owns the entry until `is_done` */
	struct account_lookup *lookup;
	LIST_ENTRY(entry) link;
	uint32_t uid;
	bool is_done;
	uint64_t started_ms;
	char account[NAME_MAX_LEN + 1];
};

struct waiter {
	TAILQ_ENTRY(waiter) link;
	const struct entry *entry;
	uint64_t conn;
};

struct account_lookup {
	uv_timer_t timer; /* runs while there are waiters */
	struct blocking_pool *pool;
	account_found_fn *found;
	void *context;
	LIST_HEAD(, entry) entries;
	uint32_t entry_count;
	TAILQ_HEAD(, waiter) waiters;
};

static uint64_t age_ms(const struct entry *entry)
{
	return uv_now(entry->lookup->timer.loop) - entry->started_ms;
}

static bool answer_if_ready(const struct entry *entry, uint64_t conn)
{
	if (!entry->is_done && age_ms(entry) < WAIT_MAX_MS)
		return false;
	entry->lookup->found(entry->lookup->context, conn, entry->uid,
			     entry->is_done ? entry->account : "");
	return true;
}

static void answer_waiters(uv_timer_t *timer)
{
	struct account_lookup *lookup = timer->data;
	struct waiter *next;

	for (struct waiter *waiter = TAILQ_FIRST(&lookup->waiters); waiter; waiter = next) {
		next = TAILQ_NEXT(waiter, link);
		if (answer_if_ready(waiter->entry, waiter->conn)) {
			TAILQ_REMOVE(&lookup->waiters, waiter, link);
			free(waiter);
		}
	}
	if (TAILQ_EMPTY(&lookup->waiters))
		uv_timer_stop(timer);
}

static void run_lookup(struct blocking_task *task)
{
	struct entry *entry = (struct entry *)task;
	struct passwd passwd, *found = NULL;
	char text[PASSWD_TEXT_SIZE];

	if (getpwuid_r(entry->uid, &passwd, text, sizeof(text), &found) == 0 && found &&
	    strlen(found->pw_name) <= NAME_MAX_LEN)
		memcpy(entry->account, found->pw_name, strlen(found->pw_name));
}

static void on_lookup_done(struct blocking_task *task, bool cancelled)
{
	struct entry *entry = (struct entry *)task;

	if (cancelled) {
		free(entry);
		return;
	}
	entry->is_done = true;
	answer_waiters(&entry->lookup->timer);
}

/* Also frees the expired entries. */
static struct entry *find_entry(struct account_lookup *lookup, uint32_t uid)
{
	struct entry *next, *found = NULL;

	for (struct entry *entry = LIST_FIRST(&lookup->entries); entry; entry = next) {
		next = LIST_NEXT(entry, link);
		if (entry->is_done && age_ms(entry) >= NAME_TTL_MS) {
			LIST_REMOVE(entry, link);
			lookup->entry_count--;
			free(entry);
		} else if (entry->uid == uid) {
			found = entry;
		}
	}
	return found;
}

static struct entry *add_entry(struct account_lookup *lookup, uint32_t uid)
{
	struct entry *entry = must_malloc(sizeof(*entry));

	*entry = (struct entry){.task = {.run = run_lookup, .done = on_lookup_done},
				.lookup = lookup,
				.uid = uid,
				.started_ms = uv_now(lookup->timer.loop)};
	LIST_INSERT_HEAD(&lookup->entries, entry, link);
	lookup->entry_count++;
	blocking_pool_submit(lookup->pool, &entry->task);
	return entry;
}

void account_lookup_start(struct account_lookup *lookup, uint64_t conn, uint32_t uid)
{
	const struct entry *entry = find_entry(lookup, uid);

	if (!entry && lookup->entry_count == ENTRIES_MAX) {
		lookup->found(lookup->context, conn, uid, "");
		return;
	}
	if (!entry)
		entry = add_entry(lookup, uid);
	if (answer_if_ready(entry, conn))
		return;
	struct waiter *waiter = must_malloc(sizeof(*waiter));

	*waiter = (struct waiter){.entry = entry, .conn = conn};
	if (TAILQ_EMPTY(&lookup->waiters))
		uv_timer_start(&lookup->timer, answer_waiters, CHECK_MS, CHECK_MS);
	TAILQ_INSERT_TAIL(&lookup->waiters, waiter, link);
}

struct account_lookup *account_lookup_open(uv_loop_t *loop, account_found_fn *found, void *context)
{
	struct account_lookup *lookup = must_calloc(1, sizeof(*lookup));

	uv_timer_init(loop, &lookup->timer);
	lookup->timer.data = lookup;
	lookup->pool = blocking_pool_open(loop);
	lookup->found = found;
	lookup->context = context;
	LIST_INIT(&lookup->entries);
	TAILQ_INIT(&lookup->waiters);
	return lookup;
}

static void on_timer_closed(uv_handle_t *handle)
{
	free(handle->data);
}

void account_lookup_close(struct account_lookup *lookup)
{
	struct waiter *next_waiter;
	struct entry *next;

	if (!lookup)
		return;
	for (struct waiter *waiter = TAILQ_FIRST(&lookup->waiters); waiter; waiter = next_waiter) {
		next_waiter = TAILQ_NEXT(waiter, link);
		free(waiter);
	}
	for (struct entry *entry = LIST_FIRST(&lookup->entries); entry; entry = next) {
		next = LIST_NEXT(entry, link);
		if (entry->is_done)
			free(entry);
	}
	blocking_pool_close(lookup->pool);
	uv_close((uv_handle_t *)&lookup->timer, on_timer_closed);
}
