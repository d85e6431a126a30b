/* Issues launch tickets. */
#include "sched/director/control/workers/launch_tickets.h"

#include <sodium.h>
#include <stdio.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/credentials.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/services/service_records.h"
#include "sched/director/control/txn.h"
#include "sched/shared/auth/account_records.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/auth/records.h"
#include "sched/shared/job/gang.h"
#include "sched/shared/proto/messages/reboot_protocol.h"

#define AUDIT_REPEAT_US UINT64_C(10000000)

struct launch_tickets_state {
	struct id audited; /* a hash of the last audited request */
	uint64_t audited_us;
};

bool launch_tickets_are_possible(const struct director *d)
{
	return d->config.credentials != NULL && trust_is_secure(&d->config.credentials->trust);
}

/* By the role of today. A removed user's name may have gone to someone who does not own the record. */
static bool is_admin(const struct director *d, uint32_t uid, const char *login, const char *account)
{
	if (!login[0])
		return uid == 0;
	const struct owner owner = owner_of(d->map, uid, login, account);
	const struct principal holder = login_principal(d->map, login);

	return owner_is_caller(&owner, &holder) && login_role(d->map, login) == ACCESS_ADMIN;
}

/* Its author could change it at any time, and so use the account of anyone who runs it. */
bool launch_tickets_trust_service(const struct director *d, const char *name, const char *owner_key)
{
	struct service_record service;

	return service_records_read(d, name, &service) &&
	       (is_admin(d, service.uid, service.owner, service.account) ||
		strcmp(OWNER_OF(d->map, &service).key, owner_key) == 0);
}

/* Root's jobs, and those of a local user who is known only by a uid. That uid may be another
 * person's on the worker, so they run as on a worker without job_account. */
static bool stays_isolated(const struct job *job)
{
	return job->uid == 0 || (!job->owner[0] && !job->account[0]);
}

const char *launch_tickets_refusal(const struct director *d, const struct worker_entry *worker,
				   const struct job *job)
{
	if (!job->spec.service[0] || stays_isolated(job) ||
	    !(worker->capabilities & EXEC_CAP_ACCOUNTS))
		return NULL;
	if (launch_tickets_trust_service(d, job->spec.service, OWNER_OF(d->map, job).key))
		return NULL;
	return "only your own and admins' services run under your account, and only while they "
	       "exist";
}

/* False if the job does not go through the launcher. Root's own jobs do only with --user. */
static bool choose_account(const struct director *d, uint32_t capabilities, const struct job *job,
			   struct launch_ticket *ticket)
{
	const char *user = job->spec.user;
	const bool as_root = strcmp(user, ROOT_ACCOUNT) == 0;

	if (!(capabilities & (as_root ? EXEC_CAP_ROOT : EXEC_CAP_ACCOUNTS)))
		return false;
	ticket->admin = user[0] != '\0';
	if (ticket->admin) { /* The owner counts, not the author: anyone may run an admin's service. */
		snprintf(ticket->account, sizeof(ticket->account), "%s", user);
		return is_admin(d, job->uid, job->owner, job->account);
	}
	snprintf(ticket->account, sizeof(ticket->account), "%s", job_account(d->map, job).s);
	return !stays_isolated(job) && strcmp(ticket->account, ROOT_ACCOUNT) != 0;
}

/* Sign the ticket for the worker's current boot. The result borrows from `storage`. */
static struct bytes issue(struct director *d, const struct worker_entry *worker,
			  struct launch_ticket ticket, uint8_t storage[LAUNCH_TICKET_MAX])
{
	const struct credentials *credentials = d->config.credentials;
	struct buffer *scratch = &d->scratch.body;

	must(credentials_has_ca_secret(credentials));
	ticket.node = worker->id;
	ticket.issued_s = d->wall_us / 1000000;
	ticket.expires_s = ticket.issued_s + LAUNCH_TICKET_LIFETIME_S;
	memcpy(ticket.machine_boot, worker->machine_boot, sizeof(ticket.machine_boot));
	buffer_clear(scratch);
	must_ok(launch_ticket_sign(&ticket, credentials->ca_secret, credentials->trust.ca_key,
				   scratch));
	must(scratch->len <= LAUNCH_TICKET_MAX);
	return bytes_of(memcpy(storage, scratch->data, scratch->len), scratch->len);
}

void launch_tickets_attach(struct director *d, const struct worker_entry *worker,
			   const struct job *job, struct assignment *assignment,
			   uint8_t storage[LAUNCH_TICKET_MAX])
{
	struct launch_ticket ticket = {0};

	if (!launch_tickets_are_possible(d) ||
	    !choose_account(d, worker->capabilities, job, &ticket))
		return;
	launch_digest(ENCODE_BODY(d, launch_description_encode, assignment), ticket.digest);
	assignment->ticket = issue(d, worker, ticket, storage);
}

struct bytes launch_tickets_sign_reboot(struct director *d, const struct worker_entry *worker,
					uint64_t serial, uint8_t storage[LAUNCH_TICKET_MAX])
{
	struct launch_ticket ticket = {0};

	reboot_digest(serial, ticket.digest);
	return issue(d, worker, ticket, storage);
}

void launch_tickets_attach_hooks(struct director *d, const struct worker_entry *worker,
				 const struct job *job, struct assignment *assignment,
				 struct hook_storage *storage)
{
	if (!(worker->capabilities & EXEC_CAP_HOOKS) || assignment->noop)
		return;
	struct hook_job described = {.attempt = assignment->attempt,
				     .number = job_numbers_of(d, job),
				     .resources = assignment->resources,
				     .wait_due_us =
					     gang_task_was_given_back(job) ? job->due_us : 0};
	struct launch_ticket launch = {0}, ticket = {0};

	memcpy(described.owner, assignment->owner, sizeof(described.owner));
	if (launch_tickets_are_possible(d) && choose_account(d, worker->capabilities, job, &launch))
		memcpy(described.account, launch.account, sizeof(described.account));
	const struct bytes encoded = ENCODE_BODY(d, hook_job_encode, &described);

	must(encoded.len <= sizeof(storage->job));
	assignment->hook_job =
		bytes_of(memcpy(storage->job, encoded.data, encoded.len), encoded.len);
	if (!launch_tickets_are_possible(d))
		return;
	launch_digest(assignment->hook_job, ticket.digest);
	assignment->hook_ticket = issue(d, worker, ticket, storage->ticket);
}

/* A failed batch or a new term may have lost the last record, so they count as a difference. */
static struct id request_digest(const struct director *d, const struct job_spec *spec,
				const struct principal *caller)
{
	const uint64_t numbers[] = {caller->uid, d->stats.rolled_back, d->serving_since_us};
	const struct bytes parts[] = {bytes_of(numbers, sizeof(numbers)),
				      bytes_of(caller->name, strlen(caller->name) + 1),
				      bytes_of(spec->user, strlen(spec->user) + 1),
				      spec->command,
				      spec->steps,
				      spec->env};
	crypto_generichash_state hash;
	struct id digest;

	crypto_generichash_init(&hash, NULL, 0, sizeof(digest.b));
	for (size_t i = 0; i < sizeof(parts) / sizeof(*parts); i++)
		crypto_generichash_update(&hash, parts[i].data, parts[i].len);
	crypto_generichash_final(&hash, digest.b, sizeof(digest.b));
	return digest;
}

void launch_tickets_audit(struct director *d, const struct job_spec *spec,
			  const struct reply_target *request)
{
	char text[AUDIT_TEXT_MAX];

	if (spec->user[0] == '\0' || !launch_tickets_are_possible(d))
		return;
	const struct id digest = request_digest(d, spec, &request->caller);

	if (id_equal(digest, d->launch_tickets->audited) &&
	    d->now_us < d->launch_tickets->audited_us + AUDIT_REPEAT_US)
		return;
	*d->launch_tickets = (struct launch_tickets_state){digest, d->now_us};
	size_t len = (size_t)snprintf(text, sizeof(text), "%s:", spec->user);

	struct unpack u = unpack_of(job_spec_step(spec, 0).command);
	for (uint32_t left = unpack_array(&u, 0); left > 0 && len < sizeof(text); left--) {
		const struct bytes word = unpack_text(&u, JOB_TEXT_MAX);

		len += (size_t)snprintf(text + len, sizeof(text) - len, " %.*s", BYTES_ARG(word));
	}
	text_sanitize(text, false);
	txn_audit(d, pending_batches_current(&d->batches), request, "run as", text);
}

const struct director_module launch_tickets_module = {
	.state = MODULE_STATE(launch_tickets),
};
