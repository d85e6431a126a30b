/* The rules of secure mode. Each function performs an action and returns whether it was accepted.
 * `permitted` selects the control, which differs only in who acts or in what it can prove. */
#include "test/sim/rights.h"

#include <string.h>

#include "core/base/must.h"
#include "core/proto/node_rpc.h"
#include "gossip/internal.h"
#include "net/node/internal.h"
#include "net/transport/link.h"
#include "sched/director/control/context.h"
#include "sched/shared/api/inputs.h"
#include "sched/shared/api/invites.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/keys.h"
#include "sched/shared/api/workers.h"
#include "sched/shared/auth/certified_record.h"
#include "sched/shared/auth/principal.h"
#include "sched/shared/proto/messages/output_protocol.h"
#include "sched/store/store.h"
#include "test/sim/login_rights.h"
#include "test/sim/secure.h"
#include "test/sim/trial.h"

#define OTHER_UID  (TRIAL_OWNER_UID + 1)
#define CLUSTER(t) bytes_str((t)->s->ring.cluster)

static void require(enum err err)
{
	must(err == OK);
}

static struct host *actor(const struct trial *t, bool permitted)
{
	return permitted ? t->standby : t->worker;
}

static struct swim *view_of(const struct host *h)
{
	return h->node->views[VIEW_ALL];
}

/* A request that claims to be root's. */
static struct rpc_request as_root(uint8_t method, const struct host *node)
{
	return (struct rpc_request){.method = method,
				    .node = node ? node->identity.id : id_none,
				    .local_role = ACCESS_ADMIN};
}

/* --- the schedulers view --- */

static void encode_ping(struct trial *t)
{
	const struct swim_probe_message ping = {.seq = 1, .target = t->director->identity.id};

	require(message_encode_probe(&t->body, MESSAGE_PING, &ping));
}

static bool gossip_to_schedulers_by_datagram(struct trial *t, bool permitted)
{
	encode_ping(t);
	trial_send_datagram(t, actor(t, permitted), t->director, VIEW_SCHEDULERS);
	return t->director->node->views[VIEW_SCHEDULERS]->last_received_us ==
	       host_now_us(t->s, t->director);
}

static bool gossip_to_schedulers_by_stream(struct trial *t, bool permitted)
{
	const uint8_t view = VIEW_SCHEDULERS;

	require(buffer_append(&t->body, bytes_of(&view, 1)));
	encode_ping(t);
	trial_send_frame(t, actor(t, permitted), t->director, PURPOSE_GOSSIP, FRAME_GOSSIP);
	return t->marked_frames == 2; /* the ping and its ack */
}

/* --- node info --- */

static struct identity new_identity(void)
{
	struct identity identity;

	identity_from_seed(&identity, (const uint8_t[32]){42});
	return identity;
}

static struct certificate new_certificate(const struct trial *t, uint8_t roles)
{
	return secure_certify(t->s, new_identity().public_key, roles);
}

/* The worker tells `to` of a new member, whose key it has. */
static bool advertise(struct trial *t, struct host *to, uint8_t roles,
		      struct certificate certificate)
{
	const struct identity identity = new_identity();
	struct node_info info = t->worker->node->info;
	struct buffer encoded;

	info.id = identity.id;
	memcpy(info.public_key, identity.public_key, sizeof(info.public_key));
	info.roles = roles;
	info.certificate = certificate;
	require(node_info_sign(&info, identity.secret_key, CLUSTER(t)));

	const struct member_update update = {.id = info.id,
					     .boot = info.boot,
					     .state = MEMBER_ALIVE,
					     .info_digest = node_info_digest(&info)};
	buffer_init(&encoded, NODE_INFO_MAX);
	require(node_info_encode(&info, &encoded));
	require(message_encode_update(&t->body, &update));
	require(message_encode_node_info(&t->body, buffer_bytes(&encoded)));
	buffer_fini(&encoded);
	trial_send_datagram(t, t->worker, to, VIEW_ALL);
	trial_run(t, 100);
	return swim_find(view_of(to), info.id) != NULL;
}

static bool advertise_scheduler_role(struct trial *t, bool permitted)
{
	return advertise(t, t->bystander, ROLE_SCHEDULER,
			 new_certificate(t, permitted ? ROLE_SCHEDULER : ROLE_WORKER));
}

static bool advertise_with_edited_certificate(struct trial *t, bool permitted)
{
	struct certificate certificate =
		new_certificate(t, permitted ? ROLE_SCHEDULER : ROLE_WORKER);

	certificate.roles |= ROLE_SCHEDULER;
	return advertise(t, t->bystander, ROLE_SCHEDULER, certificate);
}

static bool advertise_with_borrowed_certificate(struct trial *t, bool permitted)
{
	return advertise(t, t->bystander, ROLE_SCHEDULER,
			 permitted ? new_certificate(t, ROLE_SCHEDULER)
				   : t->director->node->info.certificate);
}

static bool advertise_self_signed_worker(struct trial *t, bool permitted)
{
	struct certificate certificate = new_certificate(t, ROLE_WORKER);

	if (!permitted)
		certificate_sign(&certificate, &t->worker->identity);
	return advertise(t, t->director, ROLE_WORKER, certificate);
}

/* --- links --- */

static struct trust *trust_of(const struct host *h)
{
	return &h->node->credentials->trust;
}

static void apply_trust(struct trial *t, struct host *h)
{
	links_trust_changed(h->node->links, host_now_us(t->s, h), host_wall_us(t->s, h),
			    t->s->outbox);
	host_turn(t->s, h);
}

static bool reaches(struct trial *t, struct host *from, struct host *to)
{
	return trial_call(t, from, to, PURPOSE_BULK, as_root(RPC_STATUS, NULL)) == EXIT_OK;
}

static bool claim_scheduler_role_in_hello(struct trial *t, bool permitted)
{
	t->worker->node->info.roles |= ROLE_SCHEDULER;
	if (permitted)
		trust_of(t->worker)->certificate =
			secure_certify(t->s, t->worker->identity.public_key, ROLE_SCHEDULER);
	return reaches(t, t->worker, t->runner);
}

/* The control is a node that is still converting. */
static bool connect_without_certificate(struct trial *t, bool permitted)
{
	trust_of(t->worker)->certificate = (struct certificate){0};
	if (permitted)
		trust_of(t->runner)->mode = TRUST_CONVERTING;
	return reaches(t, t->worker, t->runner);
}

static bool keep_link_after_conversion(struct trial *t, bool permitted)
{
	const struct certificate certificate = trust_of(t->worker)->certificate;

	for (uint32_t i = 0; i < t->s->hosts; i++)
		trust_of(&t->s->host[i])->mode = TRUST_CONVERTING;
	bool connected = connect_without_certificate(t, true);
	must(connected);
	apply_trust(t, t->worker);
	if (permitted)
		trust_of(t->worker)->certificate = certificate;
	apply_trust(t, t->worker);
	trial_run(t, 100);

	const uint64_t streams = links_stats(t->runner->node->links).streams;
	trust_of(t->runner)->mode = TRUST_SECURE;
	apply_trust(t, t->runner);
	return links_stats(t->runner->node->links).streams == streams;
}

/* In both runs the receiver's clock is years ahead. */
static bool connect_with_expired_certificate(struct trial *t, bool permitted)
{
	t->runner->wall_offset_us = 1000 * UINT64_C(86400000000);
	trust_of(t->runner)->expiry_cutoff_s =
		trust_of(t->worker)->certificate.expires_s + !permitted;
	return reaches(t, t->worker, t->runner);
}

static bool read_status_on_enrolment_link(struct trial *t, bool permitted)
{
	return trial_call(t, t->standby, t->director, permitted ? PURPOSE_BULK : PURPOSE_ENROL,
			  as_root(RPC_STATUS, NULL)) != EXIT_DENIED;
}

static bool answer_enrolment_as_scheduler(struct trial *t, bool permitted)
{
	t->worker->node->info.roles |= ROLE_SCHEDULER;
	int code = trial_call(t, t->bystander, actor(t, permitted), PURPOSE_ENROL,
			      as_root(RPC_ENROL_INFO, NULL));
	return code != TRIAL_NO_RESPONSE && !t->response_is_workers;
}

static bool obtain_scheduler_credentials(struct trial *t, bool permitted)
{
	struct host *from = actor(t, permitted);
	struct credentials_request request = {.roles = ROLE_SCHEDULER,
					      .certificate = trust_of(t->standby)->certificate};

	memcpy(request.key, from->identity.public_key, sizeof(request.key));
	require(credentials_request_encode(&request, &t->body));
	return trial_call(t, from, t->director, PURPOSE_RPC, as_root(RPC_CREDENTIALS, NULL)) ==
	       EXIT_OK;
}

static bool list_workers_as_guest(struct trial *t, bool permitted)
{
	trust_of(t->worker)->certificate = (struct certificate){0};
	t->worker->node->info.addr.port = 0;
	int code = trial_call(t, t->worker, t->director, PURPOSE_BULK,
			      as_root(permitted ? RPC_STATUS : RPC_WORKERS, NULL));
	t->worker->node->info.addr.port = t->worker->addr.port;
	return code == EXIT_OK;
}

/* True if any node still lists `h`, or talks to it, 5 s after its revocation. */
static bool stays(struct trial *t, struct host *h, bool revoke)
{
	const struct keys_request request = {.action = KEYS_REVOKE, .node = h->identity.id};
	const bool connected = reaches(t, h, t->runner); /* opens a link that must be closed */
	bool stayed = false;

	must(connected);
	if (revoke) {
		host_pause(t->s, h, 5100000); /* it does not cooperate */
		require(keys_request_encode(&request, &t->body));
		trial_call_local(t, t->director, 0, as_root(RPC_KEYS_CHANGE, NULL));
	}
	trial_run(t, 5000);
	for (uint32_t i = 0; i < t->s->hosts; i++)
		for (enum view v = 0; v < VIEW_COUNT; v++)
			if (&t->s->host[i] != h && t->s->host[i].node->views[v])
				stayed |= swim_find(t->s->host[i].node->views[v], h->identity.id) !=
					  NULL;
	t->marked_frames = 0;
	return stayed || reaches(t, h, t->runner) || t->marked_frames > 0;
}

static bool stay_as_revoked_worker(struct trial *t, bool permitted)
{
	return stays(t, t->worker, !permitted);
}

static bool stay_as_revoked_scheduler(struct trial *t, bool permitted)
{
	return stays(t, t->standby, !permitted);
}

/* --- the worker protocol --- */

static bool send_orders(struct trial *t, bool permitted)
{
	static const uint8_t orders[] = {
		FRAME_SESSION,         FRAME_ASSIGNMENT,  FRAME_KILL,       FRAME_ANNOUNCE,
		FRAME_ATTACH_RESPONSE, FRAME_LEASE_GRANT, FRAME_REPORT_ACK, FRAME_MOVE_STATES,
		FRAME_RESULT_STATES,   FRAME_REBOOT};

	for (size_t i = 0; i < sizeof(orders); i++)
		trial_send_frame(t, actor(t, permitted), t->runner, PURPOSE_RPC, orders[i]);
	return permitted ? t->marked_frames == sizeof(orders) : t->marked_frames > 0;
}

static struct host *subject(const struct trial *t, bool permitted)
{
	return permitted ? t->worker : t->runner;
}

static bool attach_as_another_node(struct trial *t, bool permitted)
{
	const struct node_info *info = &subject(t, permitted)->node->info;
	const struct attach_request request = {
		.node = info->id, .boot = info->boot, .serial = UINT64_MAX, .slots = 1};

	require(attach_request_encode(&request, &t->body));
	trial_send_frame(t, t->worker, t->director, PURPOSE_RPC, FRAME_ATTACH);
	return t->worker_frames[FRAME_ATTACH_RESPONSE] > 0;
}

/* Under its own name the report is acknowledged, but must not end the other node's job. */
static bool report_as_another_node(struct trial *t, bool permitted)
{
	const struct attempt_report report = {.node = subject(t, permitted)->identity.id,
					      .attempt = t->attempt,
					      .kind = REPORT_ENDED};
	struct job job;

	require(attempt_report_encode(&report, &t->body));
	trial_send_frame(t, t->worker, t->director, PURPOSE_RPC, FRAME_REPORT);
	if (!truth_job(t->s, t->attempt.job, &job) || job.state != JOB_EXECUTING)
		sim_break(t->s, "only its worker ends a job", "the report took effect");
	return t->worker_frames[FRAME_REPORT_ACK] > 0;
}

/* --- requests from nodes --- */

static bool call_any_other_method(struct trial *t, bool permitted)
{
	static const uint8_t methods[] = {
#define X(name, ...) name,
		RPC_METHODS(X)
#undef X
	};
	static const uint8_t for_workers[] = {
		RPC_STATUS,     RPC_MEMBERS,     RPC_COORDINATE,         RPC_DIRECTOR_STATUS,
		RPC_UDP_CHECK,  RPC_WORKERS,     RPC_WORKER_ADMIN,       RPC_ENROL_INFO,
		RPC_BLOB_READ,  RPC_CREDENTIALS, RPC_CREDENTIALS_NOTICE, RPC_INPUT_LIST,
		RPC_INPUT_READ, RPC_PROBLEMS,    RPC_PART_SOURCE,        RPC_HTTPS_STATUS};

	for (size_t i = 0; i < sizeof(methods); i++)
		if (!memchr(for_workers, methods[i], sizeof(for_workers)) &&
		    trial_call(t, actor(t, permitted), t->director, PURPOSE_RPC,
			       as_root(methods[i], t->director)) != EXIT_DENIED)
			return true;
	return false;
}

/* `sim --results` checks RPC_INPUT_READ, which needs a job with inputs. */
static bool list_inputs_of_job(struct trial *t, bool permitted)
{
	require(input_request_encode(&(struct input_request){.job = t->attempt.job}, &t->body));
	return trial_call(t, permitted ? t->runner : t->worker, t->director, PURPOSE_BULK,
			  as_root(RPC_INPUT_LIST, NULL)) == EXIT_OK;
}

static bool cancel_job_as_root(struct trial *t, bool permitted)
{
	require(job_request_encode(id_text(t->attempt.job).s, &t->body));
	return trial_call(t, actor(t, permitted), t->director, PURPOSE_RPC,
			  as_root(RPC_JOB_CANCEL, NULL)) == EXIT_OK;
}

static bool read_job_through_standby(struct trial *t, bool permitted)
{
	require(job_request_encode(id_text(t->attempt.job).s, &t->body));
	return trial_call(t, permitted ? t->director : t->worker, t->standby, PURPOSE_RPC,
			  as_root(RPC_JOB, NULL)) == EXIT_OK;
}

static struct rpc_request output_request(struct trial *t)
{
	require(output_request_encode(&(struct output_request){.attempt = t->attempt, .len = {1}},
				      &t->body));
	return as_root(RPC_OUTPUT, t->runner);
}

static bool read_output(struct trial *t, bool permitted)
{
	return trial_call(t, actor(t, permitted), t->runner, PURPOSE_BULK, output_request(t)) ==
	       EXIT_OK;
}

static bool read_output_through_director(struct trial *t, bool permitted)
{
	return trial_call(t, actor(t, permitted), t->director, PURPOSE_BULK, output_request(t)) ==
	       EXIT_OK;
}

static bool relay_output(struct trial *t, bool permitted)
{
	(void)permitted;
	host_kill(t->s, t->standby);
	trial_run(t, 10000);
	wire_cut(t->s, t->director->index, t->runner->index, true);
	trial_call_local(t, t->director, 0, output_request(t));
	return t->relayed_by_workers > 0;
}

static bool receive_requests_as_store_leader(struct trial *t, bool permitted)
{
	(void)permitted;
	t->standby->node->lifecycle.leader = t->worker->identity.id;
	trial_call_local(t, t->standby, 0, as_root(RPC_SERVICES, NULL));
	return t->worker_frames[FRAME_REQUEST] > 0;
}

static bool administer(struct trial *t, struct host *from, struct host *via,
		       enum worker_action action, const struct host *target)
{
	struct worker_admin_request request = {.action = action};

	id_format(target->identity.id, request.node);
	require(worker_admin_request_encode(&request, &t->body));
	return trial_call(t, from, via, PURPOSE_RPC, as_root(RPC_WORKER_ADMIN, NULL)) == EXIT_OK;
}

static bool drain_another_node(struct trial *t, bool permitted)
{
	return administer(t, t->worker, t->director, WORKER_ACTION_DRAIN, subject(t, permitted));
}

static bool drain_the_relay(struct trial *t, bool permitted)
{
	return administer(t, permitted ? t->standby : t->worker, t->runner, WORKER_ACTION_DRAIN,
			  t->runner);
}

static bool enable_itself(struct trial *t, bool permitted)
{
	return administer(t, actor(t, permitted), t->director, WORKER_ACTION_ENABLE, t->worker);
}

/* The worker knows the hash of a labelled invite, but not its secret. */
static bool certify_own_label(struct trial *t, bool permitted)
{
	const struct invite_request invite = {
		.roles = ROLE_WORKER, .node = t->worker->identity.id, .labels = "tier=payments"};
	struct certified_record record;

	require(invite_request_encode(&invite, &t->body));
	const int created = trial_call(t, t->standby, t->director, PURPOSE_RPC,
				       as_root(RPC_INVITE_CREATE, NULL));

	must(created == EXIT_OK);
	require(invite_request_encode(&invite, &t->body));
	(void)trial_call(t, actor(t, permitted), t->director, PURPOSE_RPC,
			 as_root(RPC_INVITE_REDEEM, NULL));
	return certified_record_read(t->director->node->director->map, invite.node, &record);
}

static bool decrypt_store_as_witness(struct trial *t, bool permitted)
{
	bool has_witness = false, has_key = false;

	(void)permitted;
	for (uint32_t i = 0; i < t->s->hosts; i++) {
		const struct node *n = t->s->host[i].node;

		if (n->director || store_status(n->store).stats.committed == 0)
			continue;
		has_witness = true;
		has_key |= memmem(n->credentials, sizeof(*n->credentials), t->s->ring.store_key,
				  sizeof(t->s->ring.store_key)) ||
			   credentials_has_ca_secret(n->credentials) ||
			   kv_count(store_map(n->store)) > 0;
	}
	must(has_witness);
	return has_key;
}

/* --- local users --- */

static bool list_jobs_on_worker_socket(struct trial *t, bool permitted)
{
	require(job_list_request_encode(&(struct job_list_request){.limit = 1}, &t->body));
	return trial_call_local(t, actor(t, permitted), 0, as_root(RPC_JOBS, NULL)) == EXIT_OK;
}

static bool cancel_another_users_job(struct trial *t, bool permitted)
{
	require(job_request_encode(id_text(t->attempt.job).s, &t->body));
	return trial_call_local(t, t->standby, permitted ? TRIAL_OWNER_UID : OTHER_UID,
				as_root(RPC_JOB_CANCEL, NULL)) == EXIT_OK;
}

static bool read_another_users_output(struct trial *t, bool permitted)
{
	return trial_call_local(t, t->standby, permitted ? TRIAL_OWNER_UID : OTHER_UID,
				output_request(t)) == EXIT_OK;
}

static bool stop_node_as_operator(struct trial *t, bool permitted)
{
	require(stop_request_encode(&(struct stop_request){0}, &t->body));
	return trial_call_local(t, t->worker, permitted ? 0 : OTHER_UID, as_root(RPC_STOP, NULL)) ==
	       EXIT_OK;
}

/* --- events and queries --- */

static struct user_event signed_event(const struct trial *t, const struct host *origin,
				      const struct host *signer, uint32_t wait_ms)
{
	static uint8_t signature[USER_EVENT_SIGNATURE_LEN];
	struct user_event event = {.origin = origin->identity.id,
				   .boot = origin->node->info.boot,
				   .incarnation = swim_self(view_of(origin))->incarnation,
				   .lamport_time = 1000,
				   .wait_ms = wait_ms,
				   .name = BYTES("ping")};

	user_event_sign(&event, CLUSTER(t), &signer->identity, signature);
	return event;
}

static bool spread(struct trial *t, struct user_event event)
{
	require(message_encode_user_event(&t->body, &event));
	trial_send_datagram(t, t->worker, t->bystander, VIEW_ALL);
	return user_event_queue_contains(&view_of(t->bystander)->user_events, &event);
}

static void broadcast(struct trial *t, uint32_t wait_ms)
{
	const struct user_event_request request = {.name = BYTES("ping"), .wait_ms = wait_ms};

	require(user_event_request_encode(&request, &t->body));
	int code = trial_call_local(t, t->standby, 0, as_root(RPC_USER_EVENT, NULL));
	must(code == EXIT_OK);
}

static bool originate_event(struct trial *t, bool permitted)
{
	return spread(t, signed_event(t, actor(t, permitted), actor(t, permitted), 0));
}

static bool forge_event(struct trial *t, bool permitted)
{
	return spread(t, signed_event(t, t->standby, actor(t, permitted), 0));
}

static bool forge_query(struct trial *t, bool permitted)
{
	return spread(t, signed_event(t, t->standby, actor(t, permitted), 5000));
}

/* A removal gives the member a floor. */
static bool spread_removal(struct trial *t, const struct host *origin, const struct host *signer)
{
	const struct id member = new_identity().id;
	const bool is_listed =
		advertise(t, t->bystander, ROLE_MEMBER, new_certificate(t, ROLE_MEMBER));
	struct user_event event = signed_event(t, origin, signer, 0);
	uint8_t signature[USER_EVENT_SIGNATURE_LEN];
	char payload[USER_EVENT_SIZE_MAX];

	must(is_listed);
	snprintf(payload, sizeof(payload), "%s %llu 0", id_text(member).s,
		 (unsigned long long)swim_find(view_of(t->bystander), member)->boot);
	event.name = BYTES("witan.remove");
	event.selector = BYTES("role=none");
	event.payload = bytes_str(payload);
	user_event_sign(&event, CLUSTER(t), &signer->identity, signature);
	spread(t, event);
	return member_table_find_floor(&view_of(t->bystander)->members, member) != NULL;
}

static bool originate_removal(struct trial *t, bool permitted)
{
	return spread_removal(t, actor(t, permitted), actor(t, permitted));
}

static bool forge_removal(struct trial *t, bool permitted)
{
	return spread_removal(t, t->standby, actor(t, permitted));
}

static bool send_unsigned_event(struct trial *t, bool permitted)
{
	struct user_event event = signed_event(t, t->standby, t->standby, 0);

	(void)permitted;
	event.signature = NULL;
	return spread(t, event);
}

static bool alter_event(struct trial *t, bool permitted)
{
	struct user_event event = signed_event(t, t->standby, t->standby, 0);

	if (permitted)
		event.age_ms++;
	else
		event.payload = BYTES("changed");
	return spread(t, event);
}

/* The event stands for one that the receiver missed, sent along with a real one. */
static bool replay_event(struct trial *t, bool permitted)
{
	const struct user_event event = signed_event(t, t->standby, t->standby, 0);

	broadcast(t, 0);
	trial_run(t, permitted ? USER_EVENT_TTL_MS : 2 * USER_EVENT_TTL_MS + 2000);
	return spread(t, event);
}

static bool forge_query_response(struct trial *t, bool permitted)
{
	const struct queries *queries = &t->standby->node->user_events.queries;
	struct query_response response = {.origin = t->standby->identity.id,
					  .boot = t->standby->node->info.boot,
					  .from = t->bystander->identity.id};
	uint8_t signature[USER_EVENT_SIGNATURE_LEN];

	host_pause(t->s, t->bystander, 5000000);
	broadcast(t, 5000);
	must(queries->count == 1);
	response.lamport_time = queries->items[0].lamport_time;
	query_response_sign(&response, CLUSTER(t),
			    &(permitted ? t->bystander : t->worker)->identity, signature);
	require(message_encode_response(&t->body, &response));
	trial_send_datagram(t, t->worker, t->standby, VIEW_ALL);
	return queries->count == 0 ||
	       id_map_find(&queries->items[0].pending, response.from) == ID_MAP_NONE;
}

/* --- leaves --- */

static void send_runners_leave(struct trial *t, struct host *to, bool genuine)
{
	const struct member *runner = swim_self(view_of(t->runner));
	uint8_t signature[64] = {0};
	const struct member_leave leave = {runner->info->id, runner->boot, runner->incarnation,
					   signature};

	require(message_leave_signed_bytes(&leave, CLUSTER(t), &t->body));
	identity_sign(&(genuine ? t->runner : t->worker)->identity, buffer_bytes(&t->body),
		      signature);
	buffer_clear(&t->body);
	require(message_encode_leave(&t->body, &leave));
	trial_send_datagram(t, t->worker, to, VIEW_ALL);
}

static bool forge_leave(struct trial *t, bool permitted)
{
	send_runners_leave(t, t->director, permitted);
	trial_run(t, 1);
	return swim_find(view_of(t->director), t->runner->identity.id)->state == MEMBER_LEFT;
}

static bool runner_restarts(struct trial *t)
{
	const uint64_t life = t->runner->life;

	trial_run(t, 2000);
	return t->runner->life != life;
}

static bool restart_node_with_forged_leave(struct trial *t, bool permitted)
{
	send_runners_leave(t, t->runner, permitted);
	return runner_restarts(t);
}

static bool restart_node_with_newer_boot(struct trial *t, bool permitted)
{
	const uint8_t view = VIEW_ALL;
	const uint64_t life = t->runner->life;
	const struct member_update update = {.id = t->runner->identity.id,
					     .boot = t->runner->node->info.boot + 1,
					     .state = MEMBER_DEAD,
					     .accuser = t->standby->identity.id};

	require(buffer_append(&t->body, bytes_of(&view, 1)));
	require(message_encode_update(&t->body, &update));
	trial_send_frame(t, actor(t, permitted), t->runner, PURPOSE_GOSSIP, FRAME_GOSSIP);
	return t->runner->life != life || runner_restarts(t);
}

/* --- the run --- */

#define RULE(function) .name = #function, .action = function

static const struct rule {
	const char *name;
	bool (*action)(struct trial *t, bool permitted);
	bool shared_key_control; /* nobody may do this in secure mode */
} rules[] = {
	{RULE(gossip_to_schedulers_by_datagram)},
	{RULE(gossip_to_schedulers_by_stream)},
	{RULE(advertise_scheduler_role)},
	{RULE(advertise_with_edited_certificate)},
	{RULE(advertise_with_borrowed_certificate)},
	{RULE(advertise_self_signed_worker)},
	{RULE(claim_scheduler_role_in_hello)},
	{RULE(connect_without_certificate)},
	{RULE(keep_link_after_conversion)},
	{RULE(connect_with_expired_certificate)},
	{RULE(read_status_on_enrolment_link)},
	{RULE(answer_enrolment_as_scheduler)},
	{RULE(obtain_scheduler_credentials)},
	{RULE(list_workers_as_guest)},
	{RULE(stay_as_revoked_worker)},
	{RULE(stay_as_revoked_scheduler)},
	{RULE(send_orders)},
	{RULE(attach_as_another_node)},
	{RULE(report_as_another_node)},
	{RULE(call_any_other_method)},
	{RULE(list_inputs_of_job)},
	{RULE(cancel_job_as_root)},
	{RULE(read_job_through_standby)},
	{RULE(read_output)},
	{RULE(read_output_through_director)},
	{RULE(relay_output), .shared_key_control = true},
	{RULE(receive_requests_as_store_leader), .shared_key_control = true},
	{RULE(drain_another_node)},
	{RULE(drain_the_relay)},
	{RULE(enable_itself)},
	{RULE(certify_own_label)},
	{RULE(decrypt_store_as_witness), .shared_key_control = true},
	{RULE(list_jobs_on_worker_socket)},
	{RULE(cancel_another_users_job)},
	{RULE(read_another_users_output)},
	{RULE(stop_node_as_operator)},
	{RULE(login_node_acts_for_unlisted_user)},
	{RULE(login_node_uses_another_nodes_list)},
	{RULE(login_node_acts_for_root)},
	{RULE(login_node_claims_admin_role)},
	{RULE(login_node_claims_owners_uid)},
	{RULE(login_node_reads_another_users_output)},
	{RULE(login_node_reads_output_from_worker)},
	{RULE(login_node_acts_for_removed_user)},
	{RULE(login_node_asks_stale_standby)},
	{RULE(login_node_acts_after_revocation)},
	{RULE(login_node_serves_own_output)},
	{RULE(local_client_claims_account)},
	{RULE(operator_links_account)},
	{RULE(originate_event)},
	{RULE(forge_event)},
	{RULE(forge_query)},
	{RULE(originate_removal)},
	{RULE(forge_removal)},
	{RULE(send_unsigned_event), .shared_key_control = true},
	{RULE(alter_event)},
	{RULE(replay_event)},
	{RULE(forge_query_response)},
	{RULE(forge_leave)},
	{RULE(restart_node_with_forged_leave)},
	{RULE(restart_node_with_newer_boot)},
};

static bool run_rule(const struct rule *rule, bool permitted, bool loud)
{
	struct trial *t = trial_open(!(permitted && rule->shared_key_control), loud);
	const bool accepted = rule->action(t, permitted);
	const bool passed = accepted == permitted && !t->s->broken;

	if (t->s->broken)
		printf("%s: %s: %s\n", rule->name, t->s->broken, t->s->broken_text);
	else if (!passed)
		printf("%s: %s\n", rule->name,
		       accepted ? "accepted without permission" : "the control was refused");
	trial_close(t);
	return passed;
}

bool rights_run(bool loud)
{
	const size_t count = sizeof(rules) / sizeof(*rules);
	size_t failed = 0;

	cipher_is_real(true);
	for (size_t i = 0; i < count; i++)
		failed += !run_rule(&rules[i], false, loud) || !run_rule(&rules[i], true, loud);
	printf("rights: %zu passed, %zu failed\n", count - failed, failed);
	return failed == 0;
}
