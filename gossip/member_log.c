/* Batching and formatting of the member log. */
#include "gossip/member_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/limits.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "gossip/duplicate_names.h"

#define BATCH_US 100000u
/* A burst of changes is batched for at most BURST_BASE_US, plus BURST_PER_CHANGE_US for each. */
#define BURST_BASE_US       500000u
#define BURST_PER_CHANGE_US 5000u
/* Longest batch after a failure while two or more other members are still suspect. */
#define MASS_FAILURE_US   4000000u
#define BURST_THRESHOLD   8u /* a batch with more changes is a burst */
#define VERSION_DELAY_US  1000000u
#define DROPPED_DELAY_US  10000000u
#define SAVE_ATTEMPTS_MAX 16u
#define LINE_MAX          160u

/* The journal's MESSAGE_ID for all member blocks, for use in journalctl filters. */
#define MESSAGE_ID "3b9e1d5c0f6a4c0e8f7d2a61c4b5e890"

/* Time between blocks while changes continue, in proportion to the size of the view. */
#define SPACING_PER_MEMBER_US 60000u
#define SPACING_MAX_US        10000000u

/* By default journald drops a service's entries beyond 10,000 in 30 s. Its window can overlap two
 * of ours, and other entries need room too (net/os/log_output.h). Joins get only a part, so that a
 * node that has just found a large cluster still logs other changes. Long labels cost more, to fit
 * into the log queue. */
#define EVENT_WINDOW_US      30000000u
#define EVENT_COST_MAX       4000u
#define JOIN_COST_MAX        3000u
#define LABEL_BYTES_PER_COST 256u

void member_log_init(struct member_log *log, enum view view, uint32_t members_max,
		     uint64_t saved_version, uint64_t now_us)
{
	must(members_max > 0);

	*log = (struct member_log){
		.view = view,
		.members_max = members_max,
		.version = saved_version + 1,
		.printed_version = saved_version,
		.flush_us = now_us,
		.batch_started_us = now_us,
		.version_due_us = UINT64_MAX,
		.dropped_due_us = UINT64_MAX,
		.saved_version = saved_version,
	};
	snprintf(log->cause, sizeof(log->cause), "started");
	log->change_count = 1;
}

void member_log_fini(struct member_log *log)
{
	free(log->listed);
	log->listed = NULL;
}

struct addr view_addr(enum view view, struct addr node)
{
	must(view < VIEW_COUNT);

	return addr_with_port(node, (uint16_t)(node.port + (view + 1) * VIEW_PORT_STEP));
}

/* --- entries about single members --- */

/* Count an entry against the rate limit. Returns false if the window already holds `cost_max`. */
static bool charge_entry(struct member_log *log, uint32_t cost, uint32_t cost_max, uint64_t now_us)
{
	if (now_us >= log->window_end_us) {
		log->window_end_us = now_us + EVENT_WINDOW_US;
		log->window_cost = 0;
	}
	if (log->window_cost >= cost_max)
		return false;
	log->window_cost += cost;
	return true;
}

/* Whether an entry of this cost may be logged. If the rate limit drops it, that is reported later. */
static bool admit_entry(struct member_log *log, uint32_t cost, uint32_t cost_max, uint64_t now_us)
{
	if (log->view != VIEW_ALL)
		return false;
	if (charge_entry(log, cost, cost_max, now_us))
		return true;
	log->dropped_count++;
	/* The next block reports the loss, but a label change alone causes none. */
	if (log->dropped_due_us == UINT64_MAX)
		log->dropped_due_us = now_us + DROPPED_DELAY_US;
	return false;
}

static void log_labels(struct member_log *log, const struct node_info *info, uint64_t now_us,
		       struct outbox *outbox)
{
	const uint32_t cost = 1 + (uint32_t)strlen(info->labels) / LABEL_BYTES_PER_COST;

	if (admit_entry(log, cost, EVENT_COST_MAX, now_us))
		outbox_log_event(outbox, LOG_LEVEL_INFO, LOG_EVENT_LABELS, log_subject_of(info),
				 "member updated: name=%s zone=\"%s\" labels=\"%s\"", info->name,
				 info->zone, info->labels);
}

void member_log_event(struct member_log *log, enum log_event event, const struct node_info *info,
		      uint64_t now_us, struct outbox *outbox)
{
	const bool is_join = event == LOG_EVENT_JOINED;

	if (is_join && log->first_sync_left > 0)
		return;
	if (admit_entry(log, 1, is_join ? JOIN_COST_MAX : EVENT_COST_MAX, now_us))
		outbox_log_event(outbox,
				 event == LOG_EVENT_UNREACHABLE ? LOG_LEVEL_WARN : LOG_LEVEL_INFO,
				 event, log_subject_of(info), "member %s: name=%s id=%s addr=%s",
				 log_event_name(event), info->name, id_text(info->id).s,
				 addr_text(info->addr).s);
}

void member_log_returned(struct member_log *log, const struct node_info *info, bool restarted,
			 uint64_t absent_us, uint64_t now_us, struct outbox *outbox)
{
	if (admit_entry(log, 1, EVENT_COST_MAX, now_us))
		outbox_log_event(outbox, LOG_LEVEL_INFO, LOG_EVENT_RETURNED, log_subject_of(info),
				 "member returned: name=%s id=%s addr=%s after_s=%" PRIu64
				 " restarted=%s",
				 info->name, id_text(info->id).s, addr_text(info->addr).s,
				 absent_us / 1000000, restarted ? "yes" : "no");
}

void member_log_role(struct member_log *log, const struct node_info *info, uint64_t now_us,
		     struct outbox *outbox)
{
	if (admit_entry(log, 1, EVENT_COST_MAX, now_us))
		outbox_log_event(outbox, LOG_LEVEL_INFO, LOG_EVENT_LABELS, log_subject_of(info),
				 "member updated: name=%s role=%s", info->name,
				 node_role_name(info->roles));
}

void member_log_info_changed(struct member_log *log, const struct node_info *previous,
			     const struct node_info *info, uint64_t now_us, struct outbox *outbox)
{
	/* One entry for the history of each name. */
	if (strcmp(previous->name, info->name) != 0 &&
	    admit_entry(log, 2, EVENT_COST_MAX, now_us)) {
		outbox_log_event(outbox, LOG_LEVEL_INFO, LOG_EVENT_RENAMED,
				 log_subject_of(previous), "member renamed: name=%s to=%s id=%s",
				 previous->name, info->name, id_text(info->id).s);
		outbox_log_event(outbox, LOG_LEVEL_INFO, LOG_EVENT_RENAMED, log_subject_of(info),
				 "member renamed: name=%s from=%s id=%s", info->name,
				 previous->name, id_text(info->id).s);
	}
	if (strcmp(previous->labels, info->labels) != 0 || strcmp(previous->zone, info->zone) != 0)
		log_labels(log, info, now_us, outbox);
}

static void report_dropped(struct member_log *log, struct outbox *outbox)
{
	if (log->dropped_count == 0)
		return;
	outbox_log_event(outbox, LOG_LEVEL_WARN, LOG_EVENT_DROPPED, (struct log_subject){0},
			 "too many member changes to log each one: dropped=%u",
			 (unsigned)log->dropped_count);
	log->dropped_count = 0;
	log->dropped_due_us = UINT64_MAX;
}

/* --- recording changes --- */

static void list_change(struct member_log *log, const struct node_info *info, bool gone)
{
	if (log->listed_count >= log->members_max)
		return;
	GROW(log->listed, log->listed_capacity, log->listed_count + 1, 4);
	log->listed[log->listed_count++] =
		(struct member_line){info->id, view_addr(log->view, info->addr), gone};
}

/* Debounce: flush after max_us / 5 without a change, but no later than `max_us` after the batch
 * started. */
static void extend_batch(struct member_log *log, uint64_t max_us, uint64_t now_us)
{
	uint64_t last_us = log->batch_started_us + max_us;
	uint64_t until_us = min_u64(now_us + max_us / 5, last_us);

	log->flush_us = max_u64(log->flush_us, until_us);
}

void member_log_expect_more(struct member_log *log, uint64_t now_us)
{
	extend_batch(log, SPACING_MAX_US, now_us);
}

static void count_change(struct member_log *log, uint64_t now_us)
{
	log->changed_us = now_us;
	log->version++;
	log->change_count++;
	if (log->flush_us == UINT64_MAX) {
		log->flush_us = now_us + BATCH_US;
		log->batch_started_us = now_us;
	}
	if (log->change_count > BURST_THRESHOLD)
		extend_batch(log, BURST_BASE_US + log->change_count * BURST_PER_CHANGE_US, now_us);
	if (log->version_due_us != UINT64_MAX)
		log->version_due_us = now_us + VERSION_DELAY_US;
}

static void set_cause(struct member_log *log, const struct node_info *info, const char *verb)
{
	const bool has_both = info->roles == (ROLE_SCHEDULER | ROLE_WORKER);
	char name[NAME_MAX_LEN + 1];

	memcpy(name, info->name, sizeof(name));
	text_sanitize(name, false);
	snprintf(log->cause, sizeof(log->cause), "%s %s (%s%s%s)", addr_ip_text(info->addr).s, verb,
		 has_both ? "scheduler+worker" : node_role_name(info->roles), name[0] ? " " : "",
		 name);
}

void member_log_joined(struct member_log *log, const struct node_info *info, uint64_t now_us)
{
	count_change(log, now_us);
	log->joined_count++;
	set_cause(log, info, "joined");
	if (log->first_sync_left > 0)
		log->first_sync_left--;
	else
		list_change(log, info, false);
}

void member_log_restarted(struct member_log *log, const struct node_info *info, uint64_t now_us)
{
	count_change(log, now_us);
	log->version++; /* a restart counts as a leave and a join */
	log->joined_count++;
	log->gone_count++;
	set_cause(log, info, "restarted");
	list_change(log, info, false);
}

void member_log_left(struct member_log *log, const struct node_info *info, uint64_t now_us)
{
	count_change(log, now_us);
	log->gone_count++;
	snprintf(log->cause, sizeof(log->cause), "%s left", addr_ip_text(info->addr).s);
	list_change(log, info, true);
}

/* Whether at least three members, and more than half of the view, have failed at once. Suspects count,
 * because they are likely to fail next. */
static bool has_lost_most(const struct member_log *log, const struct member_failure *failure)
{
	const uint32_t failing_count = log->lost_count + failure->suspect_count;

	return failing_count >= 3 && 2 * failing_count > log->size_before_loss;
}

/* Warn once if this node hears nobody, or has lost most members. Returns whether no peer is left. */
static bool check_isolation(struct member_log *log, const struct member_failure *failure,
			    struct outbox *outbox)
{
	const uint32_t failing_count = log->lost_count + failure->suspect_count;
	/* This node is among them. The view had the failed member too. */
	const uint32_t alive_count = failure->size_before - failure->suspect_count - 1;
	const bool has_alive_peer = alive_count > 1;
	/* `lost_count` includes members that have returned since. */
	const bool is_in_minority = 2 * alive_count < log->size_before_loss;

	if (!failure->heard_nobody && !(has_lost_most(log, failure) && is_in_minority))
		return false;
	if (!log->isolated)
		outbox_log_event(
			outbox, LOG_LEVEL_WARN, LOG_EVENT_ISOLATED, (struct log_subject){0},
			"isolated: view=%s lost=%u of=%u; lost contact with more than half "
			"of the members at once, trying to reconnect",
			view_name(log->view), (unsigned)failing_count,
			(unsigned)log->size_before_loss);
	log->isolated = true;
	return failure->heard_nobody || !has_alive_peer;
}

void member_log_failure(struct member_log *log, const struct node_info *info,
			const struct member_failure *failure, uint64_t now_us,
			struct outbox *outbox)
{
	const unsigned suspected_ms = failure->suspected_ms;

	must(failure->size_before > 0);

	count_change(log, now_us);
	log->gone_count++;
	snprintf(log->cause, sizeof(log->cause), "%s failed after %u.%u s, accused by %u",
		 addr_ip_text(info->addr).s, suspected_ms / 1000, suspected_ms % 1000 / 100,
		 (unsigned)failure->accuser_count);
	list_change(log, info, true);

	if (failure->size_before > log->size_before_loss || log->lost_count == 0 ||
	    now_us - log->loss_started_us > failure->window_us) {
		log->loss_started_us = now_us;
		log->lost_count = 0;
		log->size_before_loss = failure->size_before;
		log->isolated = false;
	}
	log->lost_count++;
	if (failure->suspect_count >= 2)
		extend_batch(log, MASS_FAILURE_US, now_us);

	/* A refused connection shows that the fault is not in the network. */
	if (check_isolation(log, failure, outbox) && !failure->port_closed) {
		member_log_event(log, LOG_EVENT_UNREACHABLE, info, now_us, outbox);
		/* Two peers that fall silent may as well have failed, so they get both entries. */
		if (has_lost_most(log, failure) && log->size_before_loss > 3)
			return;
	}
	(void)charge_entry(log, 1, EVENT_COST_MAX, now_us); /* a failure is never dropped */
	outbox_log_event(outbox, LOG_LEVEL_WARN, LOG_EVENT_FAILED, log_subject_of(info),
			 "member failed: id=%s view=%s addr=%s after_ms=%u accusers=%u name=%s "
			 "why=\"%s\"",
			 id_text(info->id).s, view_name(log->view), addr_text(info->addr).s,
			 suspected_ms, (unsigned)failure->accuser_count, info->name,
			 failure->port_closed ? "port closed" : "no answer");
}

void member_log_peer_size(struct member_log *log, uint32_t size)
{
	if (log->has_found_cluster || size <= 1)
		return;
	log->has_found_cluster = true;
	if (size > log->members_max)
		log->first_sync_left = size;
}

void member_log_adopt_version(struct member_log *log, uint64_t version, uint64_t now_us)
{
	log->first_sync_left = 0;
	if (version <= log->version || version > INCARNATION_MAX)
		return;
	log->version = version;
	if (log->version_due_us == UINT64_MAX)
		log->version_due_us = now_us + VERSION_DELAY_US;
}

void member_log_digest_mismatch(struct member_log *log, uint64_t now_us)
{
	if (log->flush_us != UINT64_MAX && log->change_count > BURST_THRESHOLD)
		extend_batch(log, BURST_BASE_US + log->change_count * BURST_PER_CHANGE_US, now_us);
}

/* --- scheduling --- */

/* After a block, wait until changes pause or spacing_us has passed. */
static uint64_t block_due_us(const struct member_log *log)
{
	uint64_t latest_us = log->printed_us + log->spacing_us;
	uint64_t quiet_us = log->changed_us + BATCH_US + log->spacing_us / 8;

	return max_u64(log->flush_us, min_u64(quiet_us, latest_us));
}

uint64_t member_log_deadline_us(const struct member_log *log)
{
	if (log->saving)
		return UINT64_MAX;
	/* The pending batch goes first; the other deadlines can wait for it. */
	if (log->flush_us != UINT64_MAX)
		return block_due_us(log);
	return min_u64(log->version_due_us, log->dropped_due_us);
}

bool member_log_begin_flush(struct member_log *log, uint64_t now_us)
{
	if (log->saving || now_us < member_log_deadline_us(log))
		return false;
	log->saving = true;
	log->save_attempts = 0;
	log->saved_version = log->version;
	return true;
}

uint64_t member_log_version_to_save(const struct member_log *log)
{
	return log->saved_version > log->version ? log->saved_version : log->version;
}

/* --- formatting --- */

static int row_cmp(const void *a, const void *b)
{
	const struct member_line *x = a, *y = b;
	int order = addr_cmp(x->addr, y->addr);

	return order != 0 ? order : id_cmp(x->id, y->id);
}

static uint32_t view_size(const struct member_table *table)
{
	return table->live.count + 1; /* plus this node */
}

static struct member_line *collect_member_rows(const struct member_log *log,
					       const struct member_table *table, uint32_t *count)
{
	struct member_line *rows = must_malloc((size_t)view_size(table) * sizeof(*rows));

	*count = 0;
	for (uint32_t i = 0; i < table->slot_count; i++) {
		const struct member *member = &table->entries[i];

		if (member->info == NULL ||
		    !(member_is_live(member) || member->list_index == SLOT_NONE))
			continue;
		must(*count < view_size(table));
		rows[(*count)++] = (struct member_line){
			member->info->id, view_addr(log->view, member->info->addr), false};
	}
	return rows;
}

static void append(struct buffer *out, const char *text)
{
	buffer_must_append(out, bytes_str(text));
}

static void append_row(struct buffer *out, const struct member_line *row, struct id self)
{
	append(out, row->gone ? "        Gone   " : "        Member ");
	append(out, addr_member_text(row->addr).s);
	append(out, " - ");
	append(out, id_text(row->id).s);
	append(out, id_equal(row->id, self) ? " this\n" : "\n");
}

/* Sort `rows` by address, and log them as one entry. */
static void print_block(struct member_log *log, const char *cause, struct member_line *rows,
			uint32_t count, bool changes_only, uint32_t size, struct id self,
			struct outbox *outbox)
{
	char line[MEMBER_LOG_CAUSE_MAX + LINE_MAX], fields[MEMBER_LOG_CAUSE_MAX + LINE_MAX];
	AUTO_BUFFER text = BUFFER_INIT(sizeof(line) * 4 + (size_t)LINE_MAX * count);

	if (count > 0)
		qsort(rows, count, sizeof(*rows), row_cmp);
	snprintf(line, sizeof(line), "%s: %s\nMembers {size:%u, ver:%" PRIu64 "} [\n",
		 view_name(log->view), cause, (unsigned)size, log->version);
	append(&text, line);
	for (uint32_t i = 0; i < count; i++)
		append_row(&text, &rows[i], self);
	if (changes_only) {
		snprintf(line, sizeof(line),
			 "        only changes are listed: more than log_members_max=%u members\n",
			 (unsigned)log->members_max);
		append(&text, line);
	}
	buffer_must_append(&text, bytes_of("]", sizeof("]")));
	snprintf(fields, sizeof(fields),
		 "MESSAGE_ID=" MESSAGE_ID "\nWITAN_VIEW=%s\nWITAN_SIZE=%u\nWITAN_VERSION=%" PRIu64
		 "\nWITAN_CHANGE=%s\n",
		 view_name(log->view), (unsigned)size, log->version, cause);
	outbox_log_entry(outbox, LOG_LEVEL_INFO, fields, (const char *)text.data);
}

void member_log_print_all(struct member_log *log, const char *cause,
			  const struct member_table *table, struct id self, struct outbox *outbox)
{
	uint32_t count;
	struct member_line *rows = collect_member_rows(log, table, &count);

	print_block(log, cause, rows, count, false, view_size(table), self, outbox);
	free(rows);
}

static void format_cause(const struct member_log *log, char out[MEMBER_LOG_CAUSE_MAX])
{
	if (log->change_count == 0)
		snprintf(out, MEMBER_LOG_CAUSE_MAX, "version agreed");
	else if (log->change_count == 1)
		memcpy(out, log->cause, MEMBER_LOG_CAUSE_MAX);
	else if (log->gone_count == 0)
		snprintf(out, MEMBER_LOG_CAUSE_MAX, "+%u", (unsigned)log->joined_count);
	else if (log->joined_count == 0)
		snprintf(out, MEMBER_LOG_CAUSE_MAX, "-%u", (unsigned)log->gone_count);
	else
		snprintf(out, MEMBER_LOG_CAUSE_MAX, "+%u -%u", (unsigned)log->joined_count,
			 (unsigned)log->gone_count);
}

/* Without a change, a block only shows an agreed version, which a large view leaves out. */
static void print_batch(struct member_log *log, const struct member_table *table, struct id self,
			uint64_t now_us, struct outbox *outbox)
{
	const bool large = view_size(table) > log->members_max;
	char cause[MEMBER_LOG_CAUSE_MAX];

	if (log->change_count == 0 && (large || log->version == log->printed_version))
		return;
	format_cause(log, cause);
	if (large)
		print_block(log, cause, log->listed, log->listed_count, true, view_size(table),
			    self, outbox);
	else
		member_log_print_all(log, cause, table, self, outbox);
	if (log->view == VIEW_ALL && log->joined_count > 0)
		duplicate_names_warn(table, log->printed_us, outbox);
	log->printed_version = log->version;
	log->printed_us = now_us;
	log->spacing_us =
		min_u64((uint64_t)view_size(table) * SPACING_PER_MEMBER_US, SPACING_MAX_US);
}

/* If the version keeps overtaking the saved one, each attempt saves exponentially further ahead, so
 * that the block is eventually printed. */
bool member_log_flush(struct member_log *log, const struct member_table *table, struct id self,
		      uint64_t now_us, struct outbox *outbox)
{
	must(log->saving);
	/* A burst extended the batch during the save. Print when it ends. */
	if (log->change_count > BURST_THRESHOLD && log->flush_us > now_us) {
		log->saving = false;
		return true;
	}
	if (log->version > log->saved_version && log->save_attempts < SAVE_ATTEMPTS_MAX) {
		log->saved_version = log->version + (UINT64_C(1) << log->save_attempts++) - 1;
		return false;
	}
	report_dropped(log, outbox);
	print_batch(log, table, self, now_us, outbox);
	log->joined_count = log->gone_count = log->change_count = log->listed_count = 0;
	log->flush_us = UINT64_MAX;
	log->version_due_us = UINT64_MAX;
	log->saving = false;
	return true;
}
