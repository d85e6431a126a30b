/* `witan watch`: run a command whenever the members change, or for the events of jobs or problems. */
#include <errno.h>

#include "cli/base/clock.h"
#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/listing.h"
#include "cli/cmd/member_options.h"
#include "cli/watcher/handler.h"
#include "cli/watcher/holder_watcher.h"
#include "cli/watcher/job_watcher.h"
#include "cli/watcher/json_input.h"
#include "cli/watcher/member_feed.h"
#include "cli/watcher/problem_watcher.h"
#include "cli/watcher/serf_events.h"
#include "cli/watcher/wakeup.h"
#include "core/base/bytes_ops.h"
#include "core/proto/node_rpc.h"

#define EVENT_NAMES        "start, succeed, fail, cancel, requeue and end"
#define EVENT_OPTIONS_MAX  8u
#define DEFAULT_TIMEOUT_MS 60000
#define DEFAULT_SETTLE_MS  30000
/* Longer than an election, and than the interval at which nodes repeat their reports. */
#define PROBLEM_SETTLE_MS 20000
#define AGENT_TIMEOUT_MS  10000
#define RETRY_MAX_MS      30000u
/* Serf ignores exit codes, so a handler may always fail for one event. That must neither hold back
 * the others nor collect members without limit. */
#define SERF_ATTEMPTS_MAX 20u

struct watch {
	struct member_feed feed;
	struct handler handler;
	bool has_started; /* the command has been started at least once */
	int code;         /* the watch ends once this is not EXIT_OK */

	struct json_input json;
	struct handler_retry json_retry;

	struct member_list serf_told;
	struct handler_retry serf_retries[SERF_EVENT_COUNT];
};

/* `input` is NULL if it could not be opened. Returns false if the run is to be retried. */
static bool run_handler(struct watch *w, FILE *input, struct handler_retry *retry,
			uint32_t attempts_max)
{
	const bool succeeded = handler_run(&w->handler, input);
	const char *name = w->handler.argv[0];

	if (w->handler.is_not_executable && !w->has_started)
		w->code = fail(EXIT_USAGE, "`%s` %s", name, w->handler.error);
	w->has_started = true;
	if (w->code != EXIT_OK || wakeup_stop_requested)
		return false;
	if (!succeeded && handler_plan_retry(&w->handler, retry, attempts_max, RETRY_MAX_MS, ""))
		return false;
	if (succeeded && retry->failures > 0)
		wakeup_log("`%s` succeeded", name);
	*retry = (struct handler_retry){0};
	return true;
}

/* These run the handler if that is due, and return when to call them again without a change. */

/* A failed run may have applied a change in part, so it is repeated even if that was undone. */
static int64_t deliver_json(struct watch *w)
{
	const struct member_snapshot *now = &w->feed.snapshot;
	struct handler_retry *retry = &w->json_retry;

	if (monotonic_ms() < retry->due_ms)
		return retry->due_ms;
	if (retry->failures == 0 && !json_input_has_changes(&w->json, now))
		return NO_DEADLINE;
	FILE *input = handler_open_input();

	if (input)
		json_input_write(&w->json, now, input);
	if (!run_handler(w, input, retry, UINT32_MAX))
		return retry->due_ms;
	json_input_delivered(&w->json, now);
	return NO_DEADLINE;
}

static int64_t deliver_serf_event(struct watch *w, enum serf_event event)
{
	const struct member_list *now = &w->feed.snapshot.members;
	struct handler_retry *retry = &w->serf_retries[event];

	if (!serf_events_write(&w->serf_told, now, event, NULL)) {
		*retry = (struct handler_retry){0};
		return NO_DEADLINE;
	}
	if (monotonic_ms() < retry->due_ms)
		return retry->due_ms;
	serf_events_set_environment(member_list_find(now, w->feed.snapshot.self),
				    serf_event_names[event]);
	FILE *input = handler_open_input();

	serf_events_write(&w->serf_told, now, event, input);
	const bool is_done = run_handler(w, input, retry, SERF_ATTEMPTS_MAX);

	serf_events_record(&w->serf_told, now, event, is_done);
	return is_done ? NO_DEADLINE : retry->due_ms;
}

/* An event can make only later ones due, so one pass is enough. */
static int64_t deliver_serf(struct watch *w)
{
	int64_t earliest_ms = NO_DEADLINE;

	for (enum serf_event event = SERF_NONE + 1;
	     event < SERF_EVENT_COUNT && w->code == EXIT_OK && !wakeup_stop_requested; event++) {
		const int64_t due_ms = deliver_serf_event(w, event);

		earliest_ms = due_ms < earliest_ms ? due_ms : earliest_ms;
	}
	return earliest_ms;
}

/* There is no retry: it would repeat an action, or reorder the events. */
static void run_for_user_event(struct watch *w, const struct user_event *event)
{
	const struct member_snapshot *now = &w->feed.snapshot;
	/* The extra byte tells the agent that the response is truncated. */
	AUTO_BUFFER output = BUFFER_INIT(QUERY_RESPONSE_SIZE_MAX + 1);
	struct handler handler = w->handler;
	FILE *input = handler_open_input();

	if (user_event_is_query(event)) {
		handler.output = &output;
		if (handler.timeout_ms == 0 || event->wait_ms < handler.timeout_ms)
			handler.timeout_ms = event->wait_ms;
	}
	if (input)
		serf_events_prepare_user(member_list_find(&now->members, now->self), event, input);
	if (!handler_run(&handler, input) && !wakeup_stop_requested)
		wakeup_log("%.*s: `%s` %s", BYTES_ARG(event->name), handler.argv[0], handler.error);
	const struct event_outcome outcome = {handler.code, buffer_bytes(&output)};

	/* The feed's next request flushes this one, and notices a lost connection. */
	client_send(w->feed.client, RPC_EVENT_DONE, id_none,
		    ARGUMENTS(event_outcome_encode, &outcome));
}

/* One user event for each listing, so that neither kind keeps the other waiting. The event is taken
 * first, because that subscribes to those that arrive during the member events. */
static int64_t deliver_serf_and_user(struct watch *w)
{
	struct client *c = w->feed.client;
	struct bytes body = {0};
	struct user_event event;
	const int code =
		client_call(c, RPC_EVENT_TAKE, id_none, RPC_NO_ARGUMENTS, AGENT_TIMEOUT_MS, &body);

	if (code != EXIT_OK && code != EXIT_INTERRUPTED && !client_is_retryable(code))
		w->code = fail(code, "%s", c->error);
	const int64_t due_ms = deliver_serf(w);

	if (code != EXIT_OK || body.len == 0 || w->code != EXIT_OK || wakeup_stop_requested)
		return due_ms;
	struct unpack u = unpack_of(body);
	user_event_decode(&u, &event);
	if (unpack_err(&u) == OK)
		run_for_user_event(w, &event);
	else
		w->code = fail_bad_response();
	return due_ms;
}

static int follow_members(struct watch *w, int64_t (*deliver)(struct watch *w))
{
	int64_t deadline_ms = NO_DEADLINE;

	while (w->code == EXIT_OK) {
		w->code = member_feed_next(&w->feed, deadline_ms);
		if (w->code == EXIT_OK && w->feed.has_snapshot)
			deadline_ms = deliver(w);
	}
	member_list_fini(&w->feed.snapshot.members);
	member_list_fini(&w->json.delivered.members);
	member_list_fini(&w->serf_told);
	return w->code == EXIT_INTERRUPTED ? EXIT_OK : w->code;
}

static int parse_duration(const struct command_line *line, const char *option, int64_t *out_ms)
{
	const char *text = option_value(line, option);
	uint64_t us;

	if (!text)
		return EXIT_OK;
	if (text_to_duration(text, &us) != OK)
		return fail(EXIT_USAGE, "%s needs a duration such as 30s or 5m, not `%s`", option,
			    text);
	*out_ms = (int64_t)(us / 1000 + (us % 1000 != 0));
	return EXIT_OK;
}

static int watch_members(struct command_context *ctx, const struct handler *handler)
{
	const struct command_line *line = ctx->line;
	const bool with_events = option_is_set(line, "--serf-events");
	const bool is_serf = with_events || option_is_set(line, "--serf");
	struct member_filter filter = {0};
	struct watch w = {.feed = {.client = ctx->client,
				   .config = ctx->config,
				   .filter = &filter,
				   .excludes_suspects = option_is_set(line, "--exclude-suspects"),
				   .settle_ms = DEFAULT_SETTLE_MS},
			  .handler = *handler,
			  .json.with_director = option_is_set(line, "--director")};

	if (ctx->client->remote)
		return fail(
			EXIT_USAGE,
			"without --jobs, --problems or --holder, `witan watch` acts only on the "
			"machine where it runs, "
			"but a remote cluster is selected; run it on the node itself, or use "
			"`--address local` for this machine");
	if (is_serf && (w.json.with_director || option_is_set(line, "--state")))
		return fail(EXIT_USAGE, "%s cannot be combined with --director or --state",
			    with_events ? "--serf-events" : "--serf");
	int code = member_options_parse(line, &filter);

	if (code == EXIT_OK && w.feed.excludes_suspects &&
	    (is_serf || (filter.states & 1u << MEMBER_SUSPECT)))
		return fail(EXIT_USAGE, "--exclude-suspects cannot be combined with --serf, "
					"--serf-events or --state suspect");
	if (code == EXIT_OK)
		code = parse_duration(line, "--grace", &w.feed.grace_ms);
	if (code == EXIT_OK)
		code = parse_duration(line, "--settle", &w.feed.settle_ms);
	if (code == EXIT_OK && with_events)
		return follow_members(&w, deliver_serf_and_user);
	return code == EXIT_OK ? follow_members(&w, is_serf ? deliver_serf : deliver_json) : code;
}

static const struct command_option member_watch_options[] = {
	{.name = "--director", .help = "Also report the director, and run when it changes"},
	{.name = "--serf", .help = "Give the command Serf's variables and input instead of JSON"},
	{.name = "--serf-events", .help = "As --serf, and also run for user events and queries"},
	{.name = "--exclude-suspects",
	 .help = "Remove a member as soon as it is suspected, as a load balancer should"},
	{.name = "--grace",
	 .value = "DURATION",
	 .help = "Keep a member for this long while its agent restarts (default: 0)"},
	{0},
};

static const struct command_option job_filter_options[] = {
	{.name = "--event",
	 .value = "EVENTS",
	 .help = "With --jobs: select among " EVENT_NAMES ", separated by commas",
	 .max_count = EVENT_OPTIONS_MAX},
	{.name = "--user",
	 .alias = "--owner",
	 .value = "USER",
	 .help = "With --jobs or --holder: select the jobs of this user, token or uid",
	 .max_len = NAME_MAX_LEN},
	{.name = "--name",
	 .value = "NAME",
	 .help = "With --jobs: select jobs with exactly this name",
	 .max_len = NAME_MAX_LEN},
	{.name = "--kind",
	 .value = "KIND",
	 .help = "With --jobs: select jobs of this kind",
	 .max_len = JOB_KIND_MAX},
	{.name = "--calendar",
	 .value = "NAME",
	 .help = "With --jobs: select the runs of this calendar entry",
	 .max_len = NAME_MAX_LEN,
	 .kind = VALUE_CALENDAR},
	{.name = "--mail", .help = "With --jobs: select the events for which a job asked for mail"},
	{0},
};

static const struct command_option options[] = {
	{.name = "--jobs", .help = "Watch jobs instead of members"},
	{.name = "--problems", .help = "Watch the list of problems instead of members"},
	{.name = "--holder",
	 .value = "NAME",
	 .help = "Watch where your --always job of this name runs, or that of --user",
	 .max_len = NAME_MAX_LEN},
	{.name = "--settle",
	 .value = "DURATION",
	 .help = "How long a starting agent may take to find the members (default: 30s); with "
		 "--problems, how long a change must last (default: 20s)"},
	{.name = "--no-retry", .help = "Do not repeat a run that fails"},
	{.name = "--state-file",
	 .value = "FILE",
	 .help = "With --jobs or --problems: where to record the progress (default: in "
		 "~/.local/state/witan)",
	 .max_len = PATH_MAX - 16,
	 .kind = VALUE_FILE},
	{.name = "--timeout",
	 .value = "DURATION",
	 .help = "End a run that takes longer; 0 for never (default: 60s)"},
	{0},
};

static int parse_job_filter(struct command_context *ctx, struct job_event_filter *filter)
{
	const struct command_line *line = ctx->line;
	const char *lists[EVENT_OPTIONS_MAX];
	const uint32_t count = option_values(line, "--event", lists);
	struct pages pages = {0};

	for (uint32_t i = 0; i < count; i++)
		if (!job_input_select_types(filter, lists[i]))
			return fail(EXIT_USAGE, "--event takes " EVENT_NAMES ", not `%s`",
				    lists[i]);
	const int code = command_parse_query(ctx, &pages);

	filter->query = pages.query;
	option_copy(line, "--name", filter->query.name, sizeof(filter->query.name));
	option_copy(line, "--kind", filter->query.kind, sizeof(filter->query.kind));
	option_copy(line, "--calendar", filter->calendar, sizeof(filter->calendar));
	filter->mail_only = option_is_set(line, "--mail");
	return code;
}

static void append_word(struct buffer *words, const char *word)
{
	buffer_must_append(words, bytes_of(word, strlen(word) + 1));
}

/* The same cluster, filters and command are the same watcher. `filter` is NULL for problems. */
static int choose_state_file(const struct command_context *ctx,
			     const struct job_event_filter *filter, struct state_file *file)
{
	const struct remote_config *remote = ctx->client->remote;
	char socket[CONFIG_SOCKET_MAX + 1], types[16];
	AUTO_BUFFER identity = BUFFER_INIT(SIZE_MAX);

	option_copy(ctx->line, "--state-file", file->path, sizeof(file->path));
	if (file->path[0])
		return EXIT_OK;
	config_socket(ctx->config, socket);
	append_word(&identity, remote ? remote->addresses.items[0] : socket);
	if (filter) {
		snprintf(types, sizeof(types), "%u%s", filter->types, filter->mail_only ? "m" : "");
		append_word(&identity, types);
		append_word(&identity, filter->query.user);
		append_word(&identity, filter->query.name);
		append_word(&identity, filter->query.kind);
		append_word(&identity, filter->calendar);
	}
	for (uint32_t i = 0; i < ctx->line->job_argc; i++)
		append_word(&identity, ctx->line->job_argv[i]);
	return state_file_choose_path(file, filter ? "jobs" : "problems", buffer_bytes(&identity));
}

/* The first event may be days away. */
static int check_handler(const struct handler *handler)
{
	if (handler_exists(handler))
		return EXIT_OK;
	return fail(EXIT_USAGE, "`%s` cannot be started: there is no such executable file",
		    handler->argv[0]);
}

static int watch_jobs(struct command_context *ctx, const struct handler *handler)
{
	struct job_watcher w = {.client = ctx->client, .config = ctx->config, .handler = *handler};
	int code = parse_job_filter(ctx, &w.filter);

	if (code == EXIT_OK)
		code = choose_state_file(ctx, &w.filter, &w.file);
	if (code == EXIT_OK)
		code = check_handler(handler);
	return code == EXIT_OK ? job_watcher_run(&w) : code;
}

static int watch_problems(struct command_context *ctx, const struct handler *handler)
{
	struct problem_watcher w = {.client = ctx->client,
				    .config = ctx->config,
				    .handler = *handler,
				    .tracker.settle_ms = PROBLEM_SETTLE_MS};
	int code = parse_duration(ctx->line, "--settle", &w.tracker.settle_ms);

	if (code == EXIT_OK)
		code = choose_state_file(ctx, NULL, &w.file);
	if (code == EXIT_OK)
		code = check_handler(handler);
	return code == EXIT_OK ? problem_watcher_run(&w) : code;
}

/* The name of the first option of `table` that is set, or NULL. */
static const char *first_set(const struct command_line *line, const struct command_option *table)
{
	while (table->name && !option_is_set(line, table->name))
		table++;
	return table->name;
}

/* An option that a holder's watcher does not take, or NULL. */
static const char *find_option_beside_holder(const struct command_line *line)
{
	static const char *const others[] = {"--jobs",       "--problems", "--settle",
					     "--state-file", "--event",    "--name",
					     "--kind",       "--calendar", "--mail"};

	for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++)
		if (option_is_set(line, others[i]))
			return others[i];
	return NULL;
}

static int watch_holder(struct command_context *ctx, struct handler *handler,
			const char *member_option)
{
	const char *other = member_option ? member_option : find_option_beside_holder(ctx->line);
	struct holders_query query = {0};

	if (other)
		return fail(EXIT_USAGE, "%s cannot be combined with --holder", other);
	option_copy(ctx->line, "--holder", query.name, sizeof(query.name));
	option_copy(ctx->line, "--user", query.owner, sizeof(query.owner));
	if (!query.name[0])
		return fail(EXIT_USAGE, "--holder needs the name of a job");
	const int code = check_handler(handler);

	return code == EXIT_OK ? holder_watcher_run(ctx->client, ctx->config, &query, handler)
			       : code;
}

static int run_watch(struct command_context *ctx)
{
	const struct command_line *line = ctx->line;
	const char *for_members = first_set(line, member_filter_options);
	const char *for_jobs = first_set(line, job_filter_options);
	struct handler handler = {.argv = line->job_argv,
				  .timeout_ms = DEFAULT_TIMEOUT_MS,
				  .no_retry = option_is_set(line, "--no-retry")};

	if (line->job_argc == 0)
		return fail(EXIT_USAGE, "missing command; use `witan watch -- COMMAND`");
	if (parse_duration(line, "--timeout", &handler.timeout_ms) != EXIT_OK)
		return EXIT_USAGE;
	if (!wakeup_init())
		return fail(EXIT_ERROR, "cannot set up signal handling: %s", strerror(errno));
	if (!for_members)
		for_members = first_set(line, member_watch_options);
	if (option_is_set(line, "--holder"))
		return watch_holder(ctx, &handler, for_members);
	if (option_is_set(line, "--problems")) {
		const char *other = for_members ? for_members : for_jobs;

		if (option_is_set(line, "--jobs"))
			other = "--jobs";
		if (other)
			return fail(EXIT_USAGE, "%s cannot be combined with --problems", other);
		return watch_problems(ctx, &handler);
	}
	if (option_is_set(line, "--settle"))
		for_members = "--settle";
	if (option_is_set(line, "--state-file") && !option_is_set(line, "--jobs"))
		return fail(EXIT_USAGE, "--state-file needs --jobs or --problems");
	if (!option_is_set(line, "--jobs"))
		return for_jobs ? fail(EXIT_USAGE, "%s needs --jobs", for_jobs)
				: watch_members(ctx, &handler);
	if (for_members)
		return fail(EXIT_USAGE, "%s is for members, and cannot be combined with --jobs",
			    for_members);
	return watch_jobs(ctx, &handler);
}

const struct command watch_command = {
	.name = "watch",
	.summary = "Run a command when members, jobs or problems change",
	.description =
		"Runs the command at the start and after each change of the matching members, with "
		"the list and the changes as JSON on standard input. Runs never overlap, and a "
		"failed run is retried. It works without a director.\n"
		"Without --state, the members that are alive match. A suspect counts as alive "
		"unless --state names `suspect` or --exclude-suspects is given.\n"
		"With --jobs, it runs the command at least once for each job that starts, ends "
		"or is requeued, with the event as JSON on standard input. An array counts once. "
		"After a restart, the watcher continues where it stopped.\n"
		"With --problems, it does the same for each problem that appears or clears, also "
		"without a quorum.\n"
		"With --holder, it runs the command at the start, and whenever a job with --always "
		"starts or stops somewhere, with its worker and fence as JSON on standard input. "
		"Only --jobs, --problems and --holder work with a remote cluster.",
	.options = {member_filter_options, member_watch_options, options, job_filter_options},
	.examples = {"witan watch --on app=web -- ./update-backends",
		     "witan watch --serf-events --no-retry -- ./serf-handler.sh",
		     "witan watch --jobs --event fail -- ./send-mail ops@example.com",
		     "witan watch --problems -- ./send-mail ops@example.com",
		     "witan watch --holder dns -- ./update-backend"},
	.takes_job_command = true,
	.run = run_watch,
};
