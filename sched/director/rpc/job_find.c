/* Request handler that turns a job's name, or `last`, into its id. */
#include <stdio.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_names.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/handlers.h"
#include "sched/shared/api/job_names.h"

/* One way to read a word: `model.3` may be a name, or an element of the array `model`. */
struct reading {
	struct job_matches matches;
	const char *index; /* ".3", or "" */
};

static void append_matches(char text[RPC_ERROR_MAX], const struct reading *reading,
			   uint32_t listed_max)
{
	const struct job_matches *matches = &reading->matches;
	const uint32_t listed = (uint32_t)min_u64(matches->count, listed_max);

	for (uint32_t i = 0; i < listed; i++)
		text_append(text, RPC_ERROR_MAX, "\n  %.8s%s  %s, submitted %.19sZ",
			    id_text(matches->newest[i].id).s,
			    matches->newest[i].is_array ? reading->index : "",
			    job_state_name(matches->newest[i].state),
			    text_time(matches->newest[i].submitted_us).s);
	if (matches->count > listed)
		text_append(text, RPC_ERROR_MAX, "\n  and %s%u older",
			    matches->count == JOB_MATCHES_COUNTED ? "at least " : "",
			    matches->count - listed);
}

static void refuse_ambiguous(struct director *d, const char *word, const struct reading *whole,
			     const struct reading *element, const struct reply_target *reply)
{
	const bool has_both = whole->matches.count > 0 && element->matches.count > 0;
	const uint32_t listed_max = has_both ? JOB_MATCHES_LISTED / 2 : JOB_MATCHES_LISTED;
	char text[RPC_ERROR_MAX];

	snprintf(text, sizeof(text), "`%s` is ambiguous; give one of these jobs by its id:", word);
	append_matches(text, whole, listed_max);
	append_matches(text, element, listed_max);
	reply_refuse(d, reply, EXIT_USAGE, text);
}

static void refuse_unknown(struct director *d, const char *word, const char *base,
			   const struct reply_target *reply)
{
	char text[RPC_ERROR_MAX];

	if (strcmp(base, JOB_NAME_LAST) == 0)
		snprintf(text, sizeof(text), "the job history has no job that you have submitted");
	else
		snprintf(text, sizeof(text),
			 "you have no job named `%s`; `witan jobs --all` lists everyone's jobs",
			 word);
	reply_refuse_as(d, reply, EXIT_USAGE, RPC_ERROR_NOT_FOUND, text);
}

static void reply_found(struct director *d, const struct reading *reading,
			const struct reply_target *reply)
{
	const struct job_match *match = &reading->matches.newest[0];
	struct job_find_response response = {0};

	snprintf(response.reference, sizeof(response.reference), "%s%s", id_text(match->id).s,
		 reading->index);
	reply_body(reply, ENCODE_BODY(d, job_find_response_encode, &response), d->outbox);
}

void rpc_handle_job_find(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply)
{
	struct job_find_request args;
	char base[JOB_WORD_MAX + 1] = "";

	if (!DECODE_OR_REFUSE(d, request, reply, job_find_request_decode, &args))
		return;
	const struct owner owner = owner_of_caller(d->map, &reply->caller);
	const size_t base_len = job_word_base_len(args.name);
	const struct reading whole = {job_names_find(d, &owner, args.name), ""};
	struct reading element = {.index = args.name + base_len};

	memcpy(base, args.name, base_len);
	if (element.index[0] && strlen(element.index) <= JOB_REF_LEN - ID_TEXT_LEN)
		element.matches = job_names_find(d, &owner, base);
	if (whole.matches.count > 0 && !element.matches.may_have_array)
		element.matches.count = 0;
	const uint32_t count = whole.matches.count + element.matches.count;

	if (count == 0)
		refuse_unknown(d, args.name, base, reply);
	else if (count > 1)
		refuse_ambiguous(d, args.name, &whole, &element, reply);
	else
		reply_found(d, whole.matches.count ? &whole : &element, reply);
}
