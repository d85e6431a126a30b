/* Replaces the texts of reasons in the encoders, which the linker wraps. A text keeps its length, so
 * that messages take the same time. */
#include "test/sim/scramble.h"

#include <string.h>

#include "core/base/crc.h"
#include "core/base/must.h"
#include "sched/shared/job/end_cause.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/worker/spool.h"
#include "test/sim/sim.h"

static bool is_scrambling;

void scramble_reasons(bool is_on)
{
	is_scrambling = is_on;
}

void scramble_observe_record(struct sim *s, struct bytes key, struct bytes value)
{
	struct bytes name;
	struct job job;

	if (state_key_kind(key, &name) != STATE_JOB || job_decode(value, &job) != OK)
		return;
	const uint64_t facts[] = {s->now_us,
				  id_hash(job.id),
				  id_hash(job.worker),
				  job.state,
				  job.step,
				  job.attempt,
				  job.rejections,
				  job.failed_tries,
				  job.losses.count,
				  (uint64_t)job.exit_code,
				  job.end_reason,
				  job_end_cause(&job)};

	s->outcomes = crc32c(s->outcomes, bytes_of(facts, sizeof(facts)));
	s->outcomes = crc32c(s->outcomes, job.history);
}

static void scramble(char *text)
{
	memset(text, '?', strlen(text));
}

/* Valid until the next call. */
static const char *scrambled(const char *text)
{
	static char marks[KEEPER_TEXT_MAX];
	const size_t len = text ? strlen(text) : 0;

	must(len < sizeof(marks));
	memset(marks, '?', len);
	marks[len] = '\0';
	return marks;
}

enum err __real_attach_request_encode(const struct attach_request *message, struct buffer *out);
enum err __wrap_attach_request_encode(const struct attach_request *message, struct buffer *out);

enum err __wrap_attach_request_encode(const struct attach_request *message, struct buffer *out)
{
	if (!is_scrambling)
		return __real_attach_request_encode(message, out);
	struct attach_request copy = *message;

	scramble(copy.lost_reason);
	return __real_attach_request_encode(&copy, out);
}

enum err __real_attempt_report_encode(const struct attempt_report *message, struct buffer *out);
enum err __wrap_attempt_report_encode(const struct attempt_report *message, struct buffer *out);

enum err __wrap_attempt_report_encode(const struct attempt_report *message, struct buffer *out)
{
	if (!is_scrambling)
		return __real_attempt_report_encode(message, out);
	struct attempt_report copy = *message;

	scramble(copy.reason);
	return __real_attempt_report_encode(&copy, out);
}

enum err __real_kill_request_encode(const struct kill_request *message, struct buffer *out);
enum err __wrap_kill_request_encode(const struct kill_request *message, struct buffer *out);

enum err __wrap_kill_request_encode(const struct kill_request *message, struct buffer *out)
{
	if (!is_scrambling)
		return __real_kill_request_encode(message, out);
	struct kill_request copy = *message;

	scramble(copy.reason);
	return __real_kill_request_encode(&copy, out);
}

enum err __real_spool_status_encode(const struct spool_entry *message, struct buffer *out);
enum err __wrap_spool_status_encode(const struct spool_entry *message, struct buffer *out);

enum err __wrap_spool_status_encode(const struct spool_entry *message, struct buffer *out)
{
	if (!is_scrambling)
		return __real_spool_status_encode(message, out);
	struct spool_entry copy = *message;

	scramble(copy.reason);
	return __real_spool_status_encode(&copy, out);
}

enum err __real_job_encode(const struct job *message, struct buffer *out);
enum err __wrap_job_encode(const struct job *message, struct buffer *out);

enum err __wrap_job_encode(const struct job *message, struct buffer *out)
{
	if (!is_scrambling)
		return __real_job_encode(message, out);
	struct job copy = *message;

	/* The director compares this explanation with the current one, so as to store it only once. */
	const bool explains_inputs =
		copy.state == JOB_PENDING && copy.end_reason == END_REASON_OTHER;

	if (!explains_inputs)
		scramble(copy.reason);
	return __real_job_encode(&copy, out);
}

enum err __real_keeper_message_encode(const struct keeper_message *message, struct buffer *out);
enum err __wrap_keeper_message_encode(const struct keeper_message *message, struct buffer *out);

enum err __wrap_keeper_message_encode(const struct keeper_message *message, struct buffer *out)
{
	if (!is_scrambling)
		return __real_keeper_message_encode(message, out);
	struct keeper_message copy = *message;

	if (copy.type == KEEPER_KILL)
		copy.kill.reason = scrambled(copy.kill.reason);
	else if (copy.type == KEEPER_REFUSED)
		copy.refused.reason = scrambled(copy.refused.reason);
	else if (copy.type == KEEPER_EXITED)
		copy.exited.reason = scrambled(copy.exited.reason);
	return __real_keeper_message_encode(&copy, out);
}
