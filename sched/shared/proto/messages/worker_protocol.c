/* Codecs for the messages between the director and a worker. */
#include "sched/shared/proto/messages/worker_protocol.h"

#include <stdio.h>

#include "core/base/must.h"
#include "sched/shared/proto/messages/hook_order.h"
#include "sched/shared/proto/messages/launch_ticket.h"
#include "sched/shared/proto/protocol_fields.h"
#include "sched/shared/proto/released_texts.h"

CODEC_TABLE(held_attempt, held_attempt,
	    FIELDS_ATTEMPT(attempt),
	    FIELD_ENUM(state, HELD_ENDED + 1));

CODEC_TABLE(attach_request, attach_request,
	    FIELD_ID(node),
	    FIELD_U64(boot),
	    FIELD_FIXED(machine_boot),
	    FIELDS_FENCE(highest_fence),
	    FIELD_U32_IN(slots, 0, SLOTS_MAX),
	    FIELD_BOOL(complete),
	    FIELD_LIST(held, held_count, held_attempt),
	    FIELD_U64(serial),
	    FIELDS_OPTIONAL(FIELD_U32_DEFAULT(schema_version, 1)),
	    FIELDS_OPTIONAL(FIELD_U32(capabilities)),
	    FIELDS_OPTIONAL(FIELD_STR(shared_settings)),
	    FIELDS_OPTIONAL(FIELD_STR(lost_reason)),
	    FIELDS_OPTIONAL(FIELD_CUSTOM(self_test, self_test)),
	    FIELDS_OPTIONAL(FIELD_CUSTOM(capacity, resources)),
	    FIELDS_IF_SET(FIELD_BOOL(runs_jobs)),
	    FIELDS_IF_SET(FIELD_BOOL(lacks_keeper)),
	    FIELDS_IF_SET(FIELDS_RESULT_ROOM(result_room)),
	    FIELDS_IF_SET(FIELD_BOOL(joins_drained), FIELD_STR(name)),
	    FIELDS_IF_SET(FIELDS_UNCOUNTED_RESULTS(result_room)),
	    FIELDS_IF_SET(FIELD_BOOL(holds_nothing)),
	    FIELDS_IF_SET(FIELDS_FREE_SPACE(result_room)),
	    FIELDS_IF_SET(FIELD_STR(own_jobs_only.cause),
			  FIELD_U32(own_jobs_only.user.uid),
			  FIELD_STR(own_jobs_only.user.account),
			  FIELD_STR(own_jobs_only.user.login),
			  FIELD_BOOL(own_jobs_only.user.shares_key)));

enum err attach_request_encode(const struct attach_request *request, struct buffer *out)
{
	must(request->slots <= SLOTS_MAX);
	return codec_encode(attach_request_table(), request, out);
}

/* In place, because the inventory is too large to copy. */
enum err attach_request_decode(struct bytes body, struct attach_request *out)
{
	return codec_decode(attach_request_table(), body, out);
}

CODEC(attach_response,
      FIELDS_FENCE(fence),
      FIELD_BOOL(accepted),
      FIELD_BOOL(registered),
      FIELD_U32(lease_ms),
      FIELD_STR(reason),
      FIELD_U64(serial),
      FIELDS_OPTIONAL(FIELD_STR(config_diff)),
      FIELDS_IF_SET(FIELD_BOOL(moves_results)),
      FIELDS_IF_SET(FIELD_BOOL(has_no_attempts)),
      FIELDS_IF_SET(FIELD_BOOL(checks_results)),
      FIELDS_IF_SET(FIELD_BOOL(knows_joins_drained)),
      FIELDS_IF_SET(FIELD_BOOL(knows_data_loss)),
      FIELDS_IF_SET(FIELD_TEXT(policy, POLICY_TEXT_MAX)));

/* With options, the command travels among them. See exec_options.h. */
static void pack_command(struct pack *p, const struct assignment *assignment)
{
	must(assignment->attempt.number > 0);
	must(assignment->command.len > 0);
	pack_bin(p, exec_options_any(&assignment->options) ? BYTES("\x90") : assignment->command);
}

static void unpack_options(struct unpack *u, struct assignment *out)
{
	const struct bytes plain_command = out->command;

	exec_options_decode(u, &out->options, &out->command);
	if (exec_options_any(&out->options) && plain_command.len != 1)
		unpack_fail(u, ERR_MALFORMED);
}

static bool is_string_array(struct bytes packed, uint32_t min_count, uint32_t max_count)
{
	struct unpack u = unpack_of(packed);

	(void)unpack_strings(&u, min_count, max_count);
	return unpack_done(&u);
}

/* The worker builds argv and the environment without checking them again. */
static enum err check_assignment(const struct assignment *assignment)
{
	if (!is_string_array(assignment->command, 1, JOB_ARGUMENTS_MAX) ||
	    !is_string_array(assignment->env, 0, ARGV_MAX))
		return ERR_MALFORMED;
	return OK;
}

CODEC_ADAPTERS(command, struct assignment, pack_command(p, value),
	       value->command = unpack_bin(u, JOB_SIZE_MAX));
CODEC_ADAPTERS(options, struct assignment, exec_options_encode(p, &value->options, value->command),
	       unpack_options(u, value));
CODEC_TYPE(resource_set, struct resource_set, resource_set_encode, resource_set_decode);

#define FIELDS_AUTHOR(member)                                                                      \
	FIELD_BOOL(member.is_known), FIELD_U32(member.uid), FIELD_STR(member.login),               \
		FIELD_STR(member.account)

CODEC_CHECKED(assignment, check_assignment,
	      FIELDS_FENCE(fence),
	      FIELDS_ATTEMPT(attempt),
	      FIELD_ENUM(on_lost, ON_LOST_HOLD + 1),
	      FIELD_U32(kill_after_ms),
	      FIELD_U64(timeout_ms),
	      FIELD_U64(max_output),
	      FIELD_OF_MESSAGE(command),
	      FIELD_BIN(env, JOB_RECORD_MAX),
	      FIELD_STR(user),
	      FIELD_STR(directory),
	      FIELD_U64(serial),
	      FIELDS_OPTIONAL(FIELD_U32(run), FIELD_BOOL(creates_workdir)),
	      FIELDS_OPTIONAL(FIELD_OF_MESSAGE(options)),
	      FIELDS_OPTIONAL(FIELD_BOOL(noop)),
	      FIELDS_OPTIONAL(FIELD_STR(owner), FIELD_CUSTOM(resources, resource_set)),
	      FIELDS_IF_SET(FIELD_BIN(ticket, LAUNCH_TICKET_MAX)),
	      FIELDS_IF_SET(FIELD_BIN(hook_job, HOOK_JOB_MAX),
			    FIELD_BIN(hook_ticket, LAUNCH_TICKET_MAX)),
	      FIELDS_IF_SET(FIELD_BOOL(is_admin_exec)),
	      FIELDS_IF_SET(FIELD_STR(name)),
	      FIELDS_IF_SET(FIELD_U32(optional_downloads)),
	      FIELDS_IF_SET(FIELD_BOOL(requeues_shortages)),
	      FIELDS_IF_SET(FIELDS_AUTHOR(authors.submitter), FIELDS_AUTHOR(authors.writer)),
	      FIELDS_IF_SET(FIELDS_OWN_LEASE(own_lease)));

CODEC_TABLE(launch_description, assignment,
	    FIELDS_ATTEMPT(attempt),
	    FIELD_OF_MESSAGE(command),
	    FIELD_BIN(env, JOB_RECORD_MAX),
	    FIELD_STR(directory),
	    FIELD_U32(run),
	    FIELD_BOOL(creates_workdir),
	    FIELD_OF_MESSAGE(options),
	    FIELD_CUSTOM(resources, resource_set),
	    FIELDS_IF_SET(FIELD_U32(optional_downloads)),
	    FIELDS_IF_SET(FIELDS_OWN_LEASE(own_lease)));
CODEC_ENCODER(launch_description, assignment);
CODEC_DECODER(launch_description, assignment, check_assignment);

static enum err derive_end_reason(struct attempt_report *report)
{
	report->end_reason = released_attempt_reason(report->end_reason, report->reason);
	/* A job that is lost or requeued must be able to say why. */
	if (report->end_reason != END_REASON_NONE && report->reason[0] == '\0')
		snprintf(report->reason, sizeof(report->reason), "no reason");
	return OK;
}

static bool report_needs_reason(const void *message)
{
	const struct attempt_report *m = message;

	return released_text_needs_reason(m->end_reason, m->reason);
}

CODEC_TABLE(attempt_report, attempt_report,
	    FIELD_ID(node),
	    FIELDS_ATTEMPT(attempt),
	    FIELD_ENUM(kind, REPORT_IDLE_WORKDIR + 1),
	    FIELD_I32(code),
	    FIELD_I32(signal),
	    FIELD_U64(started_wall_us),
	    FIELD_U64(ended_wall_us),
	    FIELD_U64(out_size),
	    FIELD_U64(err_size),
	    FIELD_BIN(out_tail, OUTPUT_TAIL_MAX),
	    FIELD_BIN(err_tail, OUTPUT_TAIL_MAX),
	    FIELD_STR(reason),
	    FIELDS_IF_SET(FIELD_U64(usage.cpu_us), FIELD_U64(usage.peak_memory)),
	    FIELDS_IF_SET(FIELD_U32(results_keep_s), FIELD_U64(results_bytes)),
	    FIELDS_IF_SET(FIELD_BOOL(command_ended)),
	    FIELDS_IF_SET(FIELD_ENUM(save_failure, SAVE_FAILURE_COUNT)),
	    FIELDS_IF(report_needs_reason, FIELD_ENUM(end_reason, END_REASON_LIMIT)),
	    FIELDS_IF_SET(FIELD_TEXT(unpacked_directory, UNPACKED_PATH_MAX)),
	    FIELDS_IF_SET(FIELDS_OUTPUT_GAPS(gaps)),
	    FIELDS_IF_SET(FIELDS_OUTPUT_WRITES(gaps)));
CODEC_DECODER(attempt_report, attempt_report, derive_end_reason);

enum err attempt_report_encode(const struct attempt_report *report, struct buffer *out)
{
	must(report->out_tail.len <= OUTPUT_TAIL_MAX);
	must(report->err_tail.len <= OUTPUT_TAIL_MAX);
	return codec_encode(attempt_report_table(), report, out);
}

CODEC(report_ack,
      FIELDS_FENCE(fence),
      FIELDS_ATTEMPT(attempt),
      FIELDS_OPTIONAL(FIELD_BOOL(release_workdir)),
      FIELDS_IF_SET(FIELD_BOOL(keep_checkpoint)),
      FIELDS_IF_SET(FIELD_BOOL(is_job_cancelled)),
      FIELDS_IF_SET(FIELD_BOOL(may_need_checkpoint)),
      FIELDS_IF_SET(FIELD_BOOL(keep_output)));

CODEC(lease_request,
      FIELD_ID(node),
      FIELD_U64(sent_us),
      FIELDS_OPTIONAL(FIELD_U32(load)),
      FIELDS_OPTIONAL(FIELD_BOOL(restarting)),
      FIELDS_IF_SET(FIELD_U32(cpu_sample), FIELD_U32(memory_sample)),
      FIELDS_IF_SET(FIELD_U64(extension_serial)),
      FIELDS_IF_SET(FIELD_U32(stuck_count)));

CODEC(lease_grant,
      FIELDS_FENCE(fence),
      FIELD_U64(sent_us),
      FIELD_U32(lease_ms),
      FIELDS_OPTIONAL(FIELD_BOOL(wants_load)),
      FIELDS_IF_SET(FIELDS_LEASE_TERMS(terms)),
      FIELDS_IF_SET(FIELD_BOOL(may_leave)),
      FIELDS_IF_SET(FIELD_U64(wall_us)),
      FIELDS_IF_SET(FIELD_U32(terms.own_extension_ms)));

static enum err derive_kill_reason(struct kill_request *request)
{
	request->end_reason = released_attempt_reason(request->end_reason, request->reason);
	return OK;
}

static bool kill_needs_reason(const void *message)
{
	const struct kill_request *m = message;

	return released_text_needs_reason(m->end_reason, m->reason);
}

CODEC_CHECKED(kill_request, derive_kill_reason,
	      FIELDS_FENCE(fence),
	      FIELDS_ATTEMPT(attempt),
	      FIELD_BOOL(force),
	      FIELD_STR(reason),
	      FIELDS_IF(kill_needs_reason, FIELD_ENUM(end_reason, END_REASON_LIMIT)));

CODEC(timeout_change,
      FIELDS_FENCE(fence),
      FIELDS_ATTEMPT(attempt),
      FIELD_U64(timeout_ms),
      FIELDS_IF_SET(FIELD_U64(serial)));

CODEC(timeout_answer, FIELDS_ATTEMPT(attempt), FIELD_U64(serial), FIELD_BOOL(is_too_late));
CODEC(director_announce, FIELDS_FENCE(fence));
