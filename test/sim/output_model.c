#include "test/sim/output_model.h"

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "test/sim/printing.h"

#define RECORD_BYTES  4096u
#define QUOTA_PERCENT 70u
/* How long a reader's request may take to reach the keeper, and a deletion to be noticed. */
#define MARGIN_US UINT64_C(250000)

/* --- Events --- */

struct model_array *output_model_add_array(struct output_model *m, struct id job,
					   uint32_t element_count)
{
	must(m->array_count < MODEL_ARRAYS_MAX);
	m->arrays[m->array_count] = (struct model_array){job, element_count, 0};
	return &m->arrays[m->array_count++];
}

static bool is_on(const struct printer *p, const struct host *h)
{
	return id_equal(p->node, h->identity.id);
}

/* A known fault: output is never synced. */
void output_model_note_power_loss(struct output_model *m, const struct host *h)
{
	for (struct printer *p = m->s->printers; p; p = p->next) {
		const uint64_t written_us = p->active_us + WRITTEN_US;

		if (is_on(p, h) && (p->is_running || m->s->now_us < written_us + MARGIN_US))
			p->is_forfeited = true;
	}
}

void output_model_note_restart(struct output_model *m, const struct host *h)
{
	m->restarted_us[h->index] = m->s->now_us;
}

void output_model_note_forced_removal(struct output_model *m, const struct host *h)
{
	for (struct printer *p = m->s->printers; p; p = p->next)
		p->is_forfeited |= is_on(p, h);
}

void output_model_note_outage(struct output_model *m, const struct host *h)
{
	m->unreachable_us[h->index] = m->s->now_us;
}

/* --- The need --- */

static const struct model_array *find_array(const struct output_model *m, struct id element)
{
	for (const struct model_array *a = m->arrays; a < m->arrays + m->array_count; a++)
		for (uint32_t index = 1; index <= a->element_count; index++)
			if (id_equal(job_array_element_id(a->job, index), element))
				return a;
	return NULL;
}

/* The array has not ended before this. */
static uint64_t last_activity_us(const struct output_model *m, const struct model_array *a)
{
	uint64_t latest_us = 0;

	for (uint32_t index = 1; index <= a->element_count; index++) {
		const struct printer *p =
			printing_next(m->s, job_array_element_id(a->job, index), NULL);

		if (p)
			latest_us = max_u64(latest_us, p->active_us);
	}
	return latest_us;
}

/* 0 if the output never was needed. */
static uint64_t needed_until_us(const struct output_model *m, const struct printer *p)
{
	const bool fits_record =
		p->printed[STREAM_OUT] <= RECORD_BYTES && p->printed[STREAM_ERR] <= RECORD_BYTES;
	const struct model_array *a = find_array(m, p->attempt.job);

	if (!a || !p->is_final || fits_record || p->is_beyond_quota)
		return 0;
	const uint64_t term_end_us = m->term_us ? last_activity_us(m, a) + m->term_us : UINT64_MAX;

	return min_u64(term_end_us, a->released_us ? a->released_us : UINT64_MAX);
}

/* --- The disks --- */

static bool has_worker(const struct printer *p)
{
	return is_on(p, p->host) && p->host->away_until_us != UINT64_MAX;
}

static bool is_deleted(const struct printer *p)
{
	const struct files *files = p->host->files;

	return (p->limit.streams[STREAM_OUT].size > 0 &&
		!files_have(files, spool_path(p->attempt, "out").s)) ||
	       (p->limit.streams[STREAM_ERR].size > 0 &&
		!files_have(files, spool_path(p->attempt, "err").s));
}

static bool has_ended_its_job(const struct sim *s, const struct printer *p)
{
	struct job job;

	return p->has_exited && truth_job(s, p->attempt.job, &job) &&
	       job_state_is_ended(job.state) && job.exit_code != EXIT_RUN_FAILED &&
	       attempt_equal(job_attempt(&job), p->attempt);
}

/* "If the owner's quota is full and unread output is four times the free space, further output is cache."
 * A simulated disk reports its free space only while it has none. All arrays have one owner. */
static bool is_beyond_quota(const struct output_model *m, const struct printer *p)
{
	uint64_t unread_bytes = 0;

	if (!id_equal(m->full_node[p->host->index], p->node))
		return false;
	for (const struct printer *other = m->s->printers; other; other = other->next)
		if (other != p && id_equal(other->node, p->node) && other->deleted_us == 0 &&
		    m->s->now_us < needed_until_us(m, other))
			unread_bytes += other->printed[STREAM_OUT] + other->printed[STREAM_ERR];
	return unread_bytes >= p->host->config.spool_max / 100 * QUOTA_PERCENT &&
	       p->host->config.spool_max > 0;
}

static void check_deletion(struct output_model *m, const struct printer *p)
{
	const uint64_t until_us = needed_until_us(m, p);

	if (until_us == 0 || p->is_forfeited)
		return;
	if (p->deleted_us < until_us)
		sim_break(m->s, "no worker deletes needed output", "job %s on host %u",
			  id_text(p->attempt.job).s, p->host->index);
	m->evicted_count++;
}

void output_model_check_disks(struct output_model *m)
{
	const uint64_t position = truth_position(m->s);

	must(m->s->hosts <= MODEL_HOSTS_MAX);
	for (const struct host *h = m->s->host; h < m->s->host + m->s->hosts; h++)
		if (h->full)
			m->full_node[h->index] = h->identity.id;
	for (struct printer *p = m->s->printers; p; p = p->next) {
		const bool becomes_final = position != m->checked_position && !p->is_final &&
					   has_ended_its_job(m->s, p);
		const bool goes = p->deleted_us == 0 && has_worker(p) && is_deleted(p);

		if (becomes_final) {
			p->is_final = true;
			p->is_beyond_quota = is_beyond_quota(m, p);
		}
		if (goes)
			p->deleted_us = m->s->now_us;
		if (p->deleted_us != 0 && (goes || becomes_final))
			check_deletion(m, p);
	}
	m->checked_position = position;
}

/* --- Readers --- */

/* When the worker had surely got the client's hold on the attempt, or UINT64_MAX. Only a follower holds
 * a job that is running. A restarted agent remembers only the readers that have got more than 4 KiB. */
static uint64_t attached_us(const struct output_model *m, const struct output_client *c,
			    const struct printer *p)
{
	const uint64_t restarted_us = m->restarted_us[p->host->index];

	if (!c->selection.follow && !job_state_is_ended(c->status.state))
		return UINT64_MAX;
	for (const struct attempt_read *read = c->reads; read < c->reads + c->read_count; read++) {
		const uint64_t since_us =
			restarted_us >= c->started_us ? read->large_data_us : read->first_data_us;

		if (since_us != 0 && id_equal(printing_find(m->s, read->attempt)->node, p->node))
			return since_us + MARGIN_US;
	}
	return UINT64_MAX;
}

static bool was_silent(const struct output_client *c)
{
	return c->longest_silence_us + MARGIN_US >= c->selection.hold_s * UINT64_C(1000000);
}

static enum read_outcome explain_gap(const struct output_model *m, const struct output_client *c,
				     const struct printer *p)
{
	if (p->has_lost_end)
		return READ_FULL_DISK;
	if (p->cut_us == 0)
		return READ_UNEXPLAINED;
	if (p->limit.max_output > 0)
		return READ_MAX_OUTPUT;
	if (!c->selection.follow || p->cut_us < attached_us(m, c, p))
		return READ_CUT_EARLIER;
	return was_silent(c) ? READ_SILENT : READ_UNEXPLAINED;
}

static enum read_outcome explain_loss(const struct output_model *m, const struct output_client *c,
				      const struct printer *p)
{
	if (m->unreachable_us[p->host->index] >= c->started_us || c->was_cut_off)
		return READ_UNREACHABLE;
	if (p->has_lost_end)
		return READ_FULL_DISK;
	if (m->s->now_us < needed_until_us(m, p))
		return READ_UNEXPLAINED;
	if (!has_worker(p))
		return READ_WORKER_GONE;
	if (p->deleted_us == 0)
		return READ_UNEXPLAINED;
	if (p->deleted_us < attached_us(m, c, p))
		return READ_EVICTED_EARLIER;
	return was_silent(c) ? READ_SILENT : READ_UNEXPLAINED;
}

static enum read_outcome explain(const struct output_model *m, const struct output_client *c,
				 const struct attempt_read *read)
{
	const struct printer *p = printing_find(m->s, read->attempt);

	/* The attempt was lost, or cancelled, before its process began or printed anything. */
	if (!p || (!p->is_final && p->printed[STREAM_OUT] + p->printed[STREAM_ERR] == 0))
		return job_status_succeeded(&c->status) ? READ_UNEXPLAINED : READ_NOT_STARTED;
	if (p->is_forfeited)
		return READ_FORFEITED;
	return read->has_failing_loss ? explain_loss(m, c, p) : explain_gap(m, c, p);
}

enum read_outcome output_model_check_client(struct output_model *m, const struct output_client *c)
{
	const struct printer *last = printing_next(m->s, c->job, NULL);
	const bool is_needed = last && m->s->now_us < needed_until_us(m, last);
	enum read_outcome outcome = READ_WHOLE;

	if (c->lacks_job)
		outcome = is_needed && !last->is_forfeited ? READ_UNEXPLAINED : READ_NO_JOB;
	for (uint32_t i = 0; i < c->read_count && outcome != READ_UNEXPLAINED; i++)
		if (c->reads[i].fails_client)
			outcome = explain(m, c, &c->reads[i]);
	if (outcome == READ_UNEXPLAINED)
		sim_break(m->s,
			  is_needed ? "needed output is read whole"
				    : "a reader fails only for a documented cause",
			  "job %s: %s", id_text(c->job).s, c->reason);
	m->copy_read_count += outcome == READ_WHOLE && is_needed && !has_worker(last);
	return outcome;
}
