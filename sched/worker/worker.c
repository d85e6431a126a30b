/* The worker's event dispatch, attach handshake, epoch persistence and lease renewal. Invariant
 * numbers refer to worker.h. */
#include "sched/worker/worker.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/machine/log_event.h"
#include "core/proto/rpc.h"
#include "sched/shared/state/schema_version.h"
#include "sched/worker/internal.h"
#include "sched/worker/own_leases.h"

struct worker *worker_open(const struct worker_config *config, const struct disk_reader *disk,
			   uint64_t now_us, char error[200])
{
	must(config->slots > 0);
	must(config->slots <= SLOTS_MAX);
	must(config->data_dir != NULL);
	error[0] = '\0';
	if (config->data_dir[0] != '/' || strlen(config->data_dir) >= WORKER_DATA_DIR_MAX) {
		snprintf(error, 200,
			 "the data directory must be an absolute path of at most %u bytes",
			 WORKER_DATA_DIR_MAX - 1);
		return NULL;
	}
	struct worker *w = must_calloc(1, sizeof(*w));
	w->self = config->self;
	w->boot = config->boot;
	memcpy(w->machine_boot, config->machine_boot, sizeof(w->machine_boot));
	w->schema_version = config->schema_version ? config->schema_version : SCHEMA_LATEST;
	w->slots = config->slots;
	w->capacity = config->capacity;
	memcpy(w->name, config->name, sizeof(w->name));
	memcpy(w->shared_settings, config->shared_settings, sizeof(w->shared_settings));
	w->accepting = config->accepting;
	w->joins_drained = config->joins_drained;
	w->kill_after_ms = config->kill_after_ms;
	w->max_output = config->max_output;
	w->gpus = config->gpus;
	w->image_cache_max = config->image_cache_max;
	w->has_output_keep_s = config->output_keep_s > 0;
	w->output_keep_us = (w->has_output_keep_s ? config->output_keep_s : TERM_S) * SECOND_US;
	w->spool_max = config->spool_max;
	w->now_us = now_us;
	w->next_keeper_list_us = now_us;
	snprintf(w->data_dir, sizeof(w->data_dir), "%s", config->data_dir);
	snprintf(w->socket, sizeof(w->socket), "%s", config->socket ? config->socket : "");
	snprintf(w->user, sizeof(w->user), "%s", config->user ? config->user : "");
	w->any_user = config->any_user;
	w->is_cpu_limit_optional = config->is_cpu_limit_optional;
	w->isolation.config = config->isolation;
	w->space.disk_size = config->disk_size;
	health_check_init(&w->health_check, &config->health_check);
	w->tmpdirs.are_wanted = config->has_private_tmpdirs;
	hooks_init(&w->hooks, &config->hooks);
	held_terms_init(&w->held_terms);
	spool_init(&w->spool);
	output_server_init(&w->output_server, &w->last_token);
	w->output_server.compress = config->compress;
	if (spool_load(&w->spool, disk, w->machine_boot, error) != OK) {
		worker_close(w);
		return NULL;
	}
	if (workdirs_load(w, disk) != OK) {
		snprintf(error, 200, "cannot list the spool directory");
		worker_close(w);
		return NULL;
	}
	if (hooks_load(w, disk) != OK) {
		snprintf(error, 200, "cannot read the directory hooks in the data directory");
		worker_close(w);
		return NULL;
	}
	session_init(&w->session, w->self, config->is_scheduler, config->lease_ms, config->seed,
		     w->spool.highest_fence, now_us);
	return w;
}

void worker_close(struct worker *w)
{
	if (w == NULL)
		return;
	output_server_fini(&w->output_server);
	health_check_fini(&w->health_check);
	free(w->tmpdirs.keys);
	owner_caches_fini(&w->caches);
	hooks_fini(&w->hooks);
	workdir_table_fini(&w->workdirs);
	result_checks_fini(w);
	spool_fini(&w->spool);
	held_terms_fini(&w->held_terms);
	free(w);
}

uint32_t worker_running_count(const struct worker *w)
{
	return spool_used_slots(&w->spool);
}

uint32_t worker_held_count(const struct worker *w)
{
	return spool_held_count(&w->spool);
}

uint32_t worker_slots(const struct worker *w)
{
	return w->slots;
}

/* What keeps all new jobs away. A scheduler that runs no jobs has none. */
static const char *blocking_problem(const struct worker *w)
{
	if (w->slots_withdrawn)
		return "";
	if (full_disk_reason(w))
		return full_disk_reason(w);
	return w->hooks.problem[0] != '\0' ? w->hooks.problem : w->health_check.problem;
}

static const char *health_problem(const struct worker *w)
{
	const char *problem = blocking_problem(w);

	return problem[0] != '\0' || w->slots_withdrawn ? problem : w->hooks.prolog_problem;
}

/* Why the worker takes only its own user's jobs, or "". */
static const char *isolation_problem(const struct worker *w)
{
	/* UPGRADE_FROM(0.6.0): delete this case. Its keeper asks for root, which its successor does not
	 * need. */
	if (w->isolation.reported.cause[0] != '\0' && w->keeper_is_old)
		return SELF_TEST_NO_ISOLATION
			": its keeper is of an earlier release, and is replaced "
			"once the worker is idle";
	return w->isolation.reported.cause;
}

struct worker_health worker_health(const struct worker *w)
{
	struct self_test self_test = w->self_test;

	/* It fails only towards the director, so that no job comes. Nothing here needs a repair. */
	if (w->keeper_is_outdated)
		self_test.result = SELF_TEST_NONE;
	return (struct worker_health){
		.registered = w->registered,
		.problem = health_problem(w),
		.keeper_problem = w->keeper_problem,
		.has_keeper = w->has_keeper,
		.has_old_keeper = w->keeper_is_old,
		.capabilities = isolation_limit_capabilities(&w->isolation, w->capabilities),
		.isolation = isolation_status(&w->isolation),
		.other_users = isolation_other_users(&w->isolation),
		.isolation_problem = isolation_problem(w),
		.launcher_problem = w->isolation.launcher_test.detail,
		.self_test = self_test};
}

bool worker_is_drained(const struct worker *w)
{
	for (uint32_t i = 0; i < w->spool.count; i++)
		if (spool_entry_is_held(w->spool.entries[i]) ||
		    w->spool.entries[i]->state == SPOOL_REFUSED)
			return false;
	return w->session.attached && !hooks_are_running(w);
}

/* Nothing but a reboot may end them. */
static bool has_only_stuck_attempts(const struct worker *w)
{
	const uint32_t count = spool_stuck_count(&w->spool);

	return count > 0 && count == spool_held_count(&w->spool) && w->session.attached;
}

static bool holds_attempts(const struct worker *w)
{
	return spool_held_count(&w->spool) > 0;
}

/* --- Director session --- */

static enum held_state held_state(const struct spool_entry *entry)
{
	if (entry->state == SPOOL_ENDED)
		return HELD_ENDED;
	return spool_entry_is_running(entry) || entry->state == SPOOL_CLOSING ? HELD_RUNNING
									      : HELD_ACCEPTED;
}

/* Other problems travel as the self-test's result. */
static struct self_test advertised_test(const struct worker *w)
{
	struct self_test test = {
		.result = SELF_TEST_FAILED, .finishes_jobs = true, .finishing_slots = w->slots};

	if (w->self_test.result == SELF_TEST_FAILED)
		return w->self_test;
	snprintf(test.detail, sizeof(test.detail), "%s", health_problem(w));
	if (test.detail[0] != '\0')
		return test;
	if (w->keeper_is_old && w->self_test.result != SELF_TEST_DEGRADED)
		return self_test_of(SELF_TEST_DEGRADED, "its keeper is of an earlier release",
				    "it is replaced once the worker is idle or drained");
	return w->self_test;
}

static bool offers_slots(const struct worker *w)
{
	return w->self_test.result != SELF_TEST_FAILED && blocking_problem(w)[0] == '\0';
}

static bool may_send_attach(const struct worker *w)
{
	return keeper_client_is_ready(w) || (keeper_client_has_problem(w) && !w->leaving);
}

/* A director takes an attempt that is not listed for lost, and may not have its refusal yet. That of
 * another store needs no refusal, and would reject the worker for listing one. */
static void list_refusals(const struct worker *w, struct attach_request *request)
{
	if (w->session.was_rejected_by_other_store)
		return;
	for (uint32_t i = 0; i < w->spool.count && request->held_count < INVENTORY_MAX; i++) {
		const struct spool_entry *entry = w->spool.entries[i];

		if (entry->state == SPOOL_REFUSED)
			request->held[request->held_count++] = (struct held_attempt){
				.attempt = entry->attempt, .state = HELD_ENDED};
	}
}

static void send_attach(struct worker *w, const struct peer *to, struct outbox *outbox)
{
	struct attach_request *request = must_calloc(1, sizeof(*request));

	must(may_send_attach(w));
	w->offer_has_changed = false;
	request->node = w->self;
	request->boot = w->boot;
	memcpy(request->machine_boot, w->machine_boot, sizeof(request->machine_boot));
	request->highest_fence = w->session.highest_fence;
	w->result_checks.room = result_checks_measure_room(w);
	request->result_room = w->result_checks.room;
	/* UPGRADE_FROM(0.6.0): only its director reads holds_nothing. */
	request->holds_nothing = result_checks_holds_nothing(w);
	request->lacks_keeper = keeper_client_has_problem(w);
	if (request->lacks_keeper) {
		request->self_test.result = SELF_TEST_FAILED;
		memcpy(request->self_test.detail, w->keeper_problem, sizeof(w->keeper_problem));
	} else if (w->accepting && !w->slots_withdrawn && !w->restarting &&
		   w->idle.withdrawn_us == 0) {
		request->self_test = advertised_test(w);
		request->slots = offers_slots(w) ? w->slots : 0;
	}
	request->runs_jobs = !w->slots_withdrawn;
	request->joins_drained = w->joins_drained;
	memcpy(request->name, w->name, sizeof(request->name));
	request->capacity = w->capacity;
	resource_set_remove_devices(&request->capacity.named, RESOURCE_GPU, w->withheld_gpus);
	request->complete = !request->lacks_keeper;
	request->schema_version = w->schema_version;
	memcpy(request->shared_settings, w->shared_settings, sizeof(request->shared_settings));
	for (uint32_t i = 0; i < w->spool.count; i++) {
		const struct spool_entry *entry = w->spool.entries[i];

		if (entry->state == SPOOL_LOST)
			memcpy(request->lost_reason, entry->reason, sizeof(request->lost_reason));
		if (!spool_entry_is_held(entry))
			continue;
		must(request->held_count < INVENTORY_MAX);
		request->held[request->held_count++] = (struct held_attempt){
			.attempt = entry->attempt, .state = held_state(entry)};
	}
	list_refusals(w, request);
	request->own_jobs_only.user = w->isolation.reported.user;
	snprintf(request->own_jobs_only.cause, sizeof(request->own_jobs_only.cause), "%s",
		 isolation_problem(w));
	request->capabilities = worker_offered_capabilities(w);
	if (hooks_are_configured(&w->hooks))
		request->capabilities |= EXEC_CAP_HOOKS;
	request->serial = session_begin_attach(&w->session, to, w->now_us);
	outbox_frame(outbox, to, PURPOSE_RPC, FRAME_ATTACH, 0,
		     OUTBOX_ENCODE(outbox, attach_request_encode, request));
	free(request);
}

/* In a backoff, one round is enough: a director announces itself at a rate that it can handle. */
static bool may_query_schedulers(const struct worker *w)
{
	return may_send_attach(w) && (!w->backing_off || w->session.attach_rounds == 0);
}

void worker_turn(struct worker *w, struct outbox *outbox)
{
	struct peer to;
	bool reuse_link;

	if (session_check_timeout(&w->session, w->now_us, &to)) {
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "director does not answer: querying the schedulers id=%s",
			   id_text(to.id).s);
		if (!id_equal(to.id, w->self)) /* every link: each side may have dialled */
			outbox_close_link(outbox, &(struct peer){.id = to.id}, PURPOSE_RPC);
	}
	while (may_query_schedulers(w) &&
	       session_next_attach_target(&w->session, w->now_us, &to, &reuse_link)) {
		if (!reuse_link && !id_equal(to.id, w->self))
			outbox_close_link(outbox, &to, PURPOSE_RPC);
		send_attach(w, &to, outbox);
	}
	if (w->now_us >= w->session.next_lease_request_us)
		own_leases_update(w);
	if (session_take_lease_request(&w->session, w->now_us)) {
		struct lease_request request = {.node = w->self,
						.sent_us = w->now_us,
						.load = host_load_permille(&w->load),
						.restarting = w->restarting};

		request.extension_serial =
			held_terms_confirmed_serial(&w->held_terms, w->session.highest_fence);
		request.cpu_sample = w->load.has_cpu ? w->load.cpu_permille + 1 : 0;
		request.memory_sample = w->load.has_memory ? w->load.memory_permille + 1 : 0;
		request.stuck_count = spool_stuck_count(&w->spool);
		outbox_frame(outbox, &w->session.director, PURPOSE_RPC, FRAME_LEASE_REQUEST, 0,
			     OUTBOX_ENCODE(outbox, lease_request_encode, &request));
	}
}

/* `in_place` overwrites the existing file, which is not atomic but needs no free space. */
static void write_epoch(struct worker *w, bool in_place, struct outbox *outbox)
{
	const struct bytes file = OUTBOX_ENCODE(outbox, spool_epoch_encode, &w->pending_fence);

	w->epoch_token = ++w->last_token;
	w->epoch_in_place = in_place;
	if (in_place) {
		outbox_append(outbox, SPOOL_EPOCH_FILE, 0, file, 0);
		outbox_sync(outbox, SPOOL_EPOCH_FILE, w->epoch_token);
	} else {
		outbox_put(outbox, SPOOL_EPOCH_FILE, file, w->epoch_token);
	}
}

/* Persist the epoch, so that older directors stay fenced off after a restart (invariant 3). */
static void sync_epoch(struct worker *w, struct outbox *outbox)
{
	if (worker_epoch_is_synced(w) || w->epoch_token != 0)
		return;
	w->pending_fence = w->session.highest_fence;
	write_epoch(w, false, outbox);
}

static void report_all(struct worker *w, struct outbox *outbox)
{
	for (uint32_t i = 0; i < w->spool.count; i++)
		if (spool_entry_is_held(w->spool.entries[i]))
			attempt_send_report(w, w->spool.entries[i], outbox);
}

static void epoch_written(struct worker *w, enum err err, struct outbox *outbox)
{
	w->epoch_token = 0;
	if (err == ERR_NO_SPACE)
		output_retention_handle_disk_full(w, outbox);
	/* Running jobs need lease renewals even when the disk is full. */
	if (err == ERR_NO_SPACE && !w->epoch_in_place) {
		write_epoch(w, true, outbox);
		return;
	}
	if (err != OK) {
		if (!w->epoch_failed)
			outbox_log(outbox, LOG_LEVEL_ERROR,
				   "cannot write the epoch to the spool: no jobs start until that "
				   "succeeds why=\"%s\"",
				   err_text(err));
		w->epoch_failed = true;
		session_detach(&w->session, w->now_us);
		return;
	}
	w->epoch_failed = false;
	w->spool.highest_fence = w->pending_fence;
	sync_epoch(w, outbox);
	if (worker_epoch_is_synced(w))
		report_all(w, outbox);
}

static void log_director(struct worker *w, struct outbox *outbox)
{
	struct id id = w->session.director.id;
	const char *name = session_peer_name(&w->session, id);

	if (id_equal(w->logged_director, id) &&
	    epoch_cmp(w->logged_epoch, w->session.highest_fence.epoch) == 0)
		return;
	w->logged_director = id;
	w->logged_epoch = w->session.highest_fence.epoch;
	outbox_log_event(
		outbox, LOG_LEVEL_INFO, LOG_EVENT_DIRECTOR,
		(struct log_subject){.name = name, .id = id, .addr = w->session.director.addr},
		"director is %s: epoch=%llu", name[0] == '\0' ? id_text(id).s : name,
		(unsigned long long)w->session.highest_fence.epoch.term);
}

/* Unstarted attempts were in the inventory that this director accepted, so they start under its
 * epoch. It kills those it has given up before it grants the first lease. */
static void adopt_unstarted(struct worker *w)
{
	for (uint32_t i = 0; i < w->spool.count; i++)
		if (w->spool.entries[i]->state <= SPOOL_ACCEPTED)
			w->spool.entries[i]->epoch = w->session.highest_fence.epoch;
}

static void handle_keeper_query_response(struct worker *w, const struct peer *from,
					 const struct attach_response *response)
{
	if (!session_handle_query_response(&w->session, from, response, holds_attempts(w),
					   w->now_us))
		return;
	if (response->has_no_attempts)
		keeper_client_allow_replacement(w);
}

static void handle_attach_response(struct worker *w, const struct event *event,
				   struct outbox *outbox)
{
	const struct peer *from = &event->frame.peer;
	struct attach_response response;

	if (attach_response_decode(event->frame.body, &response) != OK)
		return;
	if (keeper_client_has_problem(w)) {
		handle_keeper_query_response(w, from, &response);
		return;
	}
	switch (session_handle_attach_response(&w->session, from, &response, holds_attempts(w),
					       w->now_us)) {
	case SESSION_IGNORED:
		break;
	case SESSION_REFUSED:
		outbox_log(outbox, LOG_LEVEL_DEBUG, "not attached: id=%s why=\"%s\"",
			   id_text(from->id).s, response.reason);
		break;
	case SESSION_RETRY:
		if (keeper_client_is_ready(w))
			send_attach(w, from, outbox);
		else
			session_detach(&w->session, w->now_us);
		break;
	case SESSION_ATTACHED:
		result_checks_attached(w);
		if (w->idle.withdrawn_us == 0)
			w->idle.since_us = w->now_us;
		adopt_unstarted(w);
		attempts_inventory_accepted(w);
		if (response.registered && !w->registered) {
			w->registered = true;
			outbox_log(outbox, LOG_LEVEL_INFO, "registered runner with database");
		}
		log_director(w, outbox);
		if (response.config_diff[0] != '\0')
			outbox_log(outbox, LOG_LEVEL_WARN,
				   "settings are incompatible with the director, no new jobs will "
				   "be assigned: why=\"%s\"",
				   response.config_diff);
		sync_epoch(w, outbox);
		report_all(w, outbox);
		break;
	}
}

static void handle_announce(struct worker *w, const struct event *event, struct outbox *outbox)
{
	struct director_announce announce;
	struct peer to;

	if (director_announce_decode(event->frame.body, &announce) != OK ||
	    !session_handle_announce(&w->session, &event->frame.peer, announce.fence,
				     holds_attempts(w), w->now_us, &to))
		return;
	if (w->health_check.problem[0] != '\0') /* `node enable` causes an announcement */
		health_check_request(&w->health_check);
	if (may_send_attach(w))
		send_attach(w, &to, outbox);
	else
		session_detach(&w->session, w->now_us);
}

/* Sample the load for the next lease request. It will be one renewal interval old by then. */
static void sample_load(struct worker *w, struct outbox *outbox)
{
	w->cpu_token = ++w->last_token;
	w->memory_token = ++w->last_token;
	outbox_read(outbox, HOST_LOAD_CPU_FILE, 0, HOST_LOAD_TEXT_MAX, w->cpu_token);
	outbox_read(outbox, HOST_LOAD_MEMORY_FILE, 0, HOST_LOAD_TEXT_MAX, w->memory_token);
}

static bool handle_load_sample(struct worker *w, const struct event *event)
{
	if (event->read.token == w->cpu_token)
		host_load_update_cpu(&w->load, event->read.body);
	else if (event->read.token == w->memory_token)
		host_load_update_memory(&w->load, event->read.body);
	else
		return false;
	return true;
}

/* An ATTACH has the inventory, so it waits while the keeper is being replaced. */
static void send_changed_offer(struct worker *w, struct outbox *outbox)
{
	if (w->offer_has_changed && w->session.attached && keeper_client_is_ready(w)) {
		struct peer to = w->session.director;
		send_attach(w, &to, outbox);
	}
}

/* The slot count is part of ATTACH, so attach again. */
static void advertise_slots(struct worker *w, uint64_t now_us, struct outbox *outbox)
{
	w->now_us = now_us;
	/* An ATTACH in flight has the old count, and must be repeated. */
	session_inventory_changed(&w->session);
	w->offer_has_changed = true;
	send_changed_offer(w, outbox);
}

static void handle_lease_grant(struct worker *w, const struct event *event, struct outbox *outbox)
{
	struct lease_grant grant;

	if (lease_grant_decode(event->frame.body, &grant) != OK ||
	    !session_is_current(&w->session, &event->frame.peer, grant.fence))
		return;
	w->restart_granted =
		w->restart_granted || (w->restarting && grant.sent_us >= w->restart_requested_us);
	const bool has_new_terms = session_made_request(&w->session, &grant, w->now_us) &&
				   held_terms_update(&w->held_terms, &grant);

	problems_compare_clocks(w, &grant);
	if (has_new_terms)
		outage_deadline_apply_terms(w, &w->held_terms.terms, w->held_terms.sent_us);
	if (session_handle_lease_grant(&w->session, &grant, w->now_us) || has_new_terms ||
	    w->session.own_lease_ms > 0)
		keeper_client_send_lease(w, outbox);
	if (idle_handle_grant(w, &grant, outbox))
		advertise_slots(w, w->now_us, outbox);
	if (grant.wants_load)
		sample_load(w, outbox);
	else
		w->load = (struct host_load){0};
}

struct id worker_store_id(const struct worker *w)
{
	return w->session.highest_fence.store;
}

struct epoch worker_epoch(const struct worker *w)
{
	return w->session.highest_fence.epoch;
}

void worker_set_retired_store(struct worker *w, struct id store)
{
	w->session.retired_store = store;
}

bool worker_back_off(struct worker *w, bool back_off, uint64_t max_wait_us)
{
	const uint64_t silent_since_us = max_u64(w->session.last_answer_us, w->session.started_us);

	w->backing_off = back_off && w->now_us < silent_since_us + max_wait_us &&
			 !holds_attempts(w) && !keeper_client_has_problem(w);
	if (w->backing_off) /* a new connection would be no faster */
		w->session.last_contact_us = w->now_us;
	return w->backing_off;
}

void worker_set_accepting(struct worker *w, uint64_t now_us, bool accepting, struct outbox *outbox)
{
	if (w->accepting == accepting)
		return;
	w->accepting = accepting;
	advertise_slots(w, now_us, outbox);
}

void worker_offer_slots(struct worker *w, uint64_t now_us, bool offer, struct outbox *outbox)
{
	if (w->slots_withdrawn == !offer)
		return;
	w->slots_withdrawn = !offer;
	advertise_slots(w, now_us, outbox);
}

void worker_set_capacity(struct worker *w, uint64_t now_us, const struct resources *capacity,
			 struct outbox *outbox)
{
	if (resources_equal(&w->capacity, capacity))
		return;
	w->capacity = *capacity;
	advertise_slots(w, now_us, outbox);
}

void worker_set_shared_settings(struct worker *w, uint64_t now_us,
				const char settings[SHARED_SETTINGS_MAX], struct outbox *outbox)
{
	if (strcmp(w->shared_settings, settings) == 0)
		return;
	snprintf(w->shared_settings, sizeof(w->shared_settings), "%s", settings);
	advertise_slots(w, now_us, outbox);
}

void worker_set_kill_after(struct worker *w, uint32_t kill_after_ms)
{
	w->kill_after_ms = kill_after_ms;
}

void worker_set_slots(struct worker *w, uint64_t now_us, uint32_t slots, struct outbox *outbox)
{
	must(slots > 0);
	must(slots <= SLOTS_MAX);
	if (w->slots == slots)
		return;
	w->slots = slots;
	if (w->accepting)
		advertise_slots(w, now_us, outbox);
}

void worker_set_health_check(struct worker *w, const struct health_check_config *config)
{
	health_check_configure(&w->health_check, config);
}

static bool health_has_changed(const struct worker *w)
{
	return strcmp(w->advertised_problem, health_problem(w)) != 0 || w->hooks.has_recovered;
}

static void health_turn(struct worker *w, struct outbox *outbox)
{
	if (!w->slots_withdrawn)
		health_check_turn(&w->health_check, w->name, w->data_dir, w->now_us, outbox);
	if (!health_has_changed(w))
		return;
	snprintf(w->advertised_problem, sizeof(w->advertised_problem), "%s", health_problem(w));
	w->hooks.has_recovered = false;
	advertise_slots(w, w->now_us, outbox);
}

static void advance_hooks(struct worker *w, struct outbox *outbox)
{
	struct spool_entry *entry;
	const struct hook_refusal *refusal;

	hooks_turn(w, outbox);
	while ((entry = hooks_take_refusal(w, &refusal)) != NULL) {
		entry->code = REFUSAL_WORKER_FAULT;
		attempt_refuse_for(w, entry, refusal->end_reason, refusal->reason, outbox);
	}
}

void worker_advance(struct worker *w, struct outbox *outbox)
{
	keeper_client_turn(w, outbox);
	worker_turn(w, outbox);
	own_leases_turn(w);
	attempts_turn(w, outbox);
	advance_hooks(w, outbox);
	disk_space_turn(w, outbox);
	health_turn(w, outbox);
	send_changed_offer(w, outbox);
	workdirs_turn(w, outbox);
	result_checks_turn(w, outbox);
	moves_turn(w, outbox);
	output_retention_turn(w, outbox);
	output_server_turn(&w->output_server, w->now_us, &w->spool, outbox);
}

/* --- Event dispatch --- */

static void handle_frame(struct worker *w, const struct event *event, struct outbox *outbox)
{
	struct rpc_request request;

	switch ((enum frame_type)event->frame.type) {
	case FRAME_ANNOUNCE:
		handle_announce(w, event, outbox);
		break;
	case FRAME_ATTACH_RESPONSE:
		handle_attach_response(w, event, outbox);
		break;
	case FRAME_ASSIGNMENT:
		attempt_handle_assignment(w, event, outbox);
		break;
	case FRAME_REPORT_ACK:
		attempt_handle_report_ack(w, event, outbox);
		break;
	case FRAME_LEASE_GRANT:
		handle_lease_grant(w, event, outbox);
		break;
	case FRAME_KILL:
		attempt_handle_kill(w, event, outbox);
		break;
	case FRAME_TIMEOUT:
		keeper_client_change_timeout(w, event, outbox);
		break;
	case FRAME_SESSION:
		worker_start_session(w, event, outbox);
		break;
	case FRAME_REBOOT:
		reboot_handle_order(w, event, has_only_stuck_attempts(w) || worker_is_drained(w),
				    outbox);
		break;
	case FRAME_MOVE_STATES:
		moves_handle_states(w, event);
		break;
	case FRAME_RESULT_STATES:
		result_checks_handle_states(w, event, outbox);
		break;
	case FRAME_REQUEST:
		if (rpc_request_decode(event->frame.body, &request) == OK &&
		    request.method == RPC_OUTPUT)
			output_server_handle_request(&w->output_server, event, outbox);
		break;
	case FRAME_GOSSIP:
	case FRAME_STORE:
	case FRAME_ATTACH:
	case FRAME_REPORT:
	case FRAME_LEASE_REQUEST:
	case FRAME_MOVE_REQUEST:
	case FRAME_RESULT_CHECKS:
	case FRAME_TIMEOUT_ANSWER:
	case FRAME_REBOOT_FAILED:
	case FRAME_STOP_REQUEST:
	case FRAME_STOP_READY:
	case FRAME_PROBLEMS:
	case FRAME_RESPONSE:
		break; /* not for a worker */
	}
}

static void handle_link_down(struct worker *w, const struct event *event, struct outbox *outbox)
{
	output_server_link_down(&w->output_server, &event->link.peer);
	if (event->link.purpose == PURPOSE_RPC &&
	    session_handle_link_down(&w->session, &event->link.peer, w->now_us))
		outbox_log(outbox, LOG_LEVEL_INFO,
			   "director connection closed: querying the schedulers id=%s",
			   id_text(event->link.peer.id).s);
}

void worker_step(struct worker *w, const struct event *event, struct outbox *outbox)
{
	w->now_us = event->now_us;
	w->wall_us = event->wall_us;
	(void)clock_step_update(&w->clock_step, w->now_us, w->wall_us);
	if (event->kind == EVENT_NOTIFICATION && event->notification.kind == NOTIFY_MEMBER)
		session_handle_member(&w->session, &event->notification, w->now_us);
	else if (event->kind == EVENT_LINK && !event->link.up)
		handle_link_down(w, event, outbox);
	else if (event->kind == EVENT_FRAME)
		handle_frame(w, event, outbox);
	else if (event->kind == EVENT_CONGESTED)
		output_server_set_congested(&w->output_server, event->stream.conn,
					    event->stream.congested);
	else if (event->kind == EVENT_FETCHED && !hooks_handle_event(w, event, outbox))
		health_check_handle_result(&w->health_check, event, outbox);
	else if (event->kind == EVENT_KEEPER)
		keeper_client_handle_event(w, event, outbox);
	else if (event->kind == EVENT_DISK && event->disk.token != 0 &&
		 event->disk.token == w->epoch_token)
		epoch_written(w, event->disk.err, outbox);
	else if (event->kind == EVENT_DISK && !hooks_handle_event(w, event, outbox))
		attempt_handle_write(w, event, outbox);
	else if (event->kind == EVENT_READ && !handle_load_sample(w, event) &&
		 !disk_space_handle_read(w, event, outbox) &&
		 !output_server_handle_read(&w->output_server, event, outbox))
		attempt_handle_read(w, event, outbox);
	if (w->idle.leave_after_us == 0 || holds_attempts(w) || w->output_server.readers.count > 0)
		w->idle.since_us = w->now_us;
	worker_advance(w, outbox);
}

uint64_t worker_deadline_us(const struct worker *w)
{
	uint64_t due_us = session_deadline_us(&w->session, may_query_schedulers(w));

	if (w->input_check_due || health_has_changed(w) || own_leases_have_work(w))
		return w->now_us;
	if (!w->slots_withdrawn)
		due_us = min_u64(due_us, health_check_deadline_us(&w->health_check));
	due_us = min_u64(due_us, disk_space_deadline_us(w));
	due_us = min_u64(due_us, keeper_client_deadline_us(w));
	due_us = min_u64(due_us, attempts_deadline_us(w));
	due_us = min_u64(due_us, hooks_deadline_us(w));
	due_us = min_u64(due_us, moves_deadline_us(w));
	due_us = min_u64(due_us, result_checks_deadline_us(w));
	due_us = min_u64(due_us, workdirs_deadline_us(w));
	due_us = min_u64(due_us, w->next_retention_us);
	return min_u64(due_us, output_server_deadline_us(&w->output_server));
}

bool worker_director(const struct worker *w, struct peer *out)
{
	if (w->session.attached)
		*out = w->session.director;
	return w->session.attached;
}
