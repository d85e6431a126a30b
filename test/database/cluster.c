/* Drives three stores, with their disks, their network and a database model. */
#include "test/database/cluster.h"

#include <sodium.h>

#include "core/base/must.h"
#include "net/fetch/reader.h"
#include "net/node/database_open.h"
#include "sched/shared/state/batch.h"
#include "sched/shared/state/schema_version.h"
#include "sched/store/embedded/embedded.h"

#define WAIT_MAX_MS    60000u
#define SNAPSHOT_EVERY (16u << 10)
/* A partition gains one write unit per millisecond. How many it can save is an assumption. */
#define SAVED_UNITS_MAX 2000u

struct cluster_message {
	TAILQ_ENTRY(cluster_message) link;
	uint64_t due_us;
	struct cluster_node *node; /* NULL for a request whose response is lost */
	uint64_t boot;
	bool for_database;
	struct event event;
	size_t len;
	uint8_t body[];
};

struct cluster *cluster_open(enum config_store kind)
{
	struct cluster *c = calloc(1, sizeof(*c));
	const uint8_t secret[32] = {1};

	must(c != NULL);
	must(sodium_init() >= 0);
	c->now_us = 1000000;
	c->outbox = outbox_open();
	TAILQ_INIT(&c->messages);
	database_model_init(&c->database, kind);
	config_init(&c->config);
	database_model_configure(&c->database, &c->config);
	for (uint8_t i = 1; i <= (uint8_t)CLUSTER_NODES; i++) {
		struct cluster_node *node = &c->nodes[i - 1];
		enum err err = keyring_init(&node->keyring, "test", secret);

		must(err == OK);
		node->info = (struct node_info){.id = {{i}},
						.addr = addr_v4(10, 0, 0, i, 8081),
						.roles = ROLE_SCHEDULER,
						.machine_hash = {i},
						.name = {'s', (char)('0' + i)}};
		node->schema_version = SCHEMA_LATEST;
		node->snapshot_every = SNAPSHOT_EVERY;
	}
	return c;
}

void cluster_close(struct cluster *c)
{
	for (struct cluster_message *m = TAILQ_FIRST(&c->messages), *next; m != NULL; m = next) {
		next = TAILQ_NEXT(m, link);
		free(m);
	}
	for (int i = 0; i < CLUSTER_NODES; i++) {
		store_close(c->nodes[i].store);
		shelf_fini(&c->nodes[i].disk);
	}
	database_model_fini(&c->database);
	outbox_close(c->outbox);
	free(c);
}

/* ---- the guarantees ---- */

static void check_leader(struct cluster *c, const struct cluster_node *node)
{
	uint64_t term = node->leader.leader.epoch.term;

	if (!node->leader.leader.serving)
		return;
	must(term < CLUSTER_HISTORY_MAX);
	must(c->unchecked || c->directors[term] == NULL || c->directors[term] == node);
	must(c->unchecked || term < c->latest_term || node->position >= c->last_position);
	c->directors[term] = node;
	if (term > c->latest_term)
		c->latest_term = term;
}

/* A batch carries its token as its timestamp. */
static void check_applied(struct cluster *c, const struct cluster_node *node,
			  const struct notification *applied)
{
	uint64_t position = applied->batch.position, term = applied->batch.epoch.term;
	struct batch_reader batch;
	enum err err = batch_reader_init(applied->batch.batch, &batch);

	must(err == OK);
	must(position > node->position && position < CLUSTER_HISTORY_MAX);
	for (uint64_t skipped = node->position + 1; skipped < position; skipped++)
		must(c->tokens[skipped] == 0);
	if (position <= c->last_position) {
		must(c->tokens[position] == batch.timestamp_us);
		return;
	}
	struct cluster_request *request = &c->requests[batch.timestamp_us];
	must(request->position == 0);
	must(!request->answered || request->err == ERR_OUTCOME_UNKNOWN);
	must(term > c->last_applied_term ||
	     (term == c->last_applied_term && batch.timestamp_us > c->last_applied_token));
	c->last_position = request->position = position;
	c->last_applied_token = c->tokens[position] = batch.timestamp_us;
	c->last_applied_term = term;
}

static void check_answer(struct cluster *c, const struct cluster_node *node,
			 const struct notification *answer)
{
	struct cluster_request *request = &c->requests[answer->batch.token];

	must(request->node == node && !request->answered);
	request->answered = true;
	request->err = answer->batch.err;
	if (c->unchecked)
		return;
	if (answer->kind == NOTIFY_FENCED)
		must(request->err != OK || answer->batch.epoch.term >= request->latest_term);
	else if (request->err == OK)
		must(request->position == node->position &&
		     answer->batch.position == node->position);
	else
		must(request->err == ERR_OUTCOME_UNKNOWN || request->position == 0);
}

static void observe(struct cluster *c, struct cluster_node *node, const struct notification *n)
{
	if (n->kind == NOTIFY_LEADER) {
		node->leader = *n;
		check_leader(c, node);
	} else if (n->kind == NOTIFY_APPLIED) {
		if (!c->unchecked)
			check_applied(c, node, n);
		node->position = n->batch.position;
	} else if (n->kind == NOTIFY_RESTORED) {
		must(c->unchecked || n->batch.position >= node->position);
		node->position = n->batch.position;
		node->restores++;
	} else if (n->kind == NOTIFY_COMMITTED || n->kind == NOTIFY_FENCED) {
		check_answer(c, node, n);
	} else if (n->kind == NOTIFY_VOTE_RELEASED) {
		node->releases++;
	} else if (n->kind == NOTIFY_STANDBYS) {
		node->ready_standbys = 0;
		for (const struct standby *s = n->standbys.list;
		     s < n->standbys.list + n->standbys.count; s++)
			node->ready_standbys += s->is_voter && s->reachable && s->caught_up;
	}
}

/* ---- effects ---- */

static struct cluster_message *post(struct cluster *c, struct cluster_node *node,
				    struct event event, struct bytes body)
{
	struct cluster_message *m = malloc(sizeof(*m) + body.len);

	must(m != NULL);
	*m = (struct cluster_message){.due_us = c->now_us + 1000,
				      .node = node,
				      .boot = node ? node->info.boot : 0,
				      .event = event,
				      .len = body.len};
	if (body.len > 0)
		memcpy(m->body, body.data, body.len);
	TAILQ_INSERT_TAIL(&c->messages, m, link);
	return m;
}

static void send_frame(struct cluster *c, const struct cluster_node *from,
		       const struct effect *effect)
{
	struct cluster_node *to = &c->nodes[effect->frame.peer.id.b[0] - 1];
	const struct event event = {
		.kind = EVENT_FRAME,
		.frame = {.peer = {.id = from->info.id, .addr = from->info.addr},
			  .purpose = effect->frame.purpose,
			  .type = effect->frame.type}};

	if (!from->cut_from_peers && !to->cut_from_peers && !to->paused)
		post(c, to, event, effect->frame.body);
}

static void send_request(struct cluster *c, struct cluster_node *node, const struct effect *effect)
{
	const struct event event = {.kind = EVENT_FETCHED, .fetched.token = effect->fetch.token};
	uint64_t timeout_us = database_model_timeout_us(effect->fetch.body);
	bool times_out = node->cut_from_database || node->loses_responses ||
			 node->request_delay_us >= timeout_us;
	struct buffer error;

	if (!node->cut_from_database) {
		struct cluster_message *m =
			post(c, times_out ? NULL : node, event, effect->fetch.body);

		m->for_database = true;
		m->due_us += node->request_delay_us;
	}
	if (!times_out)
		return;
	buffer_init(&error, FRAME_MAX);
	reader_build_error(ERR_TIMEOUT, "timed out", &error);
	post(c, node, event, buffer_bytes(&error))->due_us = c->now_us + timeout_us;
	buffer_fini(&error);
}

static void read_file(struct cluster *c, struct cluster_node *node, const struct effect *effect)
{
	const struct wfile *file = shelf_find(&node->disk, effect->disk.file, false);
	const struct event event = {
		.kind = EVENT_READ,
		.read = {.token = effect->disk.token, .err = file ? OK : ERR_NOT_FOUND}};
	struct bytes data = {0};

	if (file != NULL && effect->disk.offset < file->len)
		data = bytes_of(file->cache + effect->disk.offset, file->len - effect->disk.offset);
	post(c, node, event,
	     bytes_of(data.data, data.len < effect->disk.len ? data.len : effect->disk.len));
}

static void change_file(struct cluster *c, struct cluster_node *node, const struct effect *effect)
{
	bool writes = effect->kind == EFFECT_APPEND || effect->kind == EFFECT_PUT;
	struct wfile *file = shelf_find(&node->disk, effect->disk.file, writes);

	if (file != NULL && (effect->kind == EFFECT_PUT || effect->kind == EFFECT_TRUNCATE))
		shelf_cut(file, effect->disk.offset);
	if (writes)
		shelf_write(file, effect->disk.offset, effect->disk.body);
	else if (effect->kind == EFFECT_RENAME)
		shelf_move(&node->disk, effect->disk.file, effect->disk.to);
	else if (effect->kind == EFFECT_REMOVE && file != NULL)
		shelf_clear(file);
	if (effect->disk.token != 0)
		post(c, node, (struct event){.kind = EVENT_DISK, .disk.token = effect->disk.token},
		     BYTES(""));
}

static void step(struct cluster *c, struct cluster_node *node, struct event event)
{
	event.now_us = event.wall_us = c->now_us;
	store_step(node->store, &event, c->outbox);
	store_turn(node->store, c->now_us, c->now_us, c->outbox);
	for (size_t i = 0; i < outbox_count(c->outbox); i++) {
		const struct effect *effect = outbox_at(c->outbox, i);

		if (effect->kind == EFFECT_NOTIFY)
			observe(c, node, &effect->notification);
		else if (effect->kind == EFFECT_FRAME)
			send_frame(c, node, effect);
		else if (effect->kind == EFFECT_FETCH)
			send_request(c, node, effect);
		else if (effect->kind == EFFECT_READ)
			read_file(c, node, effect);
		else if (effect->kind >= EFFECT_APPEND && effect->kind <= EFFECT_RENAME)
			change_file(c, node, effect);
	}
	outbox_clear(c->outbox);
}

static void deliver(struct cluster *c, struct cluster_message *m)
{
	bool is_awaited =
		m->node != NULL && m->node->store != NULL && m->node->info.boot == m->boot;
	struct bytes body = bytes_of(m->body, m->len);
	struct buffer response;

	if (m->for_database) {
		buffer_init(&response, FETCH_RESPONSE_MAX + FRAME_MAX);
		database_model_serve(&c->database, body, &response);
		if (is_awaited)
			post(c, m->node, m->event, buffer_bytes(&response));
		buffer_fini(&response);
		return;
	}
	if (m->event.kind == EVENT_FRAME)
		m->event.frame.body = body;
	else if (m->event.kind == EVENT_FETCHED)
		m->event.fetched.body = body;
	else if (m->event.kind == EVENT_READ)
		m->event.read.body = body;
	if (is_awaited)
		step(c, m->node, m->event);
}

static void run_one_ms(struct cluster *c)
{
	c->now_us += 1000;
	if (c->limits_capacity)
		c->database.write_units = c->database.write_units < SAVED_UNITS_MAX
						  ? c->database.write_units + 1
						  : SAVED_UNITS_MAX;
	for (struct cluster_message *m = TAILQ_FIRST(&c->messages), *next; m != NULL; m = next) {
		next = TAILQ_NEXT(m, link);
		if (m->due_us > c->now_us || (!m->for_database && m->node->paused))
			continue;
		TAILQ_REMOVE(&c->messages, m, link);
		deliver(c, m);
		free(m);
	}
	for (struct cluster_node *node = c->nodes; node < c->nodes + CLUSTER_NODES; node++)
		if (node->store != NULL && !node->paused &&
		    store_deadline_us(node->store) <= c->now_us)
			step(c, node, (struct event){.kind = EVENT_WAKE});
}

void cluster_run(struct cluster *c, uint64_t ms)
{
	while (ms-- > 0)
		run_one_ms(c);
}

/* ---- nodes ---- */

void cluster_notify(struct cluster *c, struct cluster_node *node, struct notification notification)
{
	step(c, node, (struct event){.kind = EVENT_NOTIFICATION, .notification = notification});
}

static void open_embedded(const struct cluster *c, struct cluster_node *node)
{
	const struct disk_reader disk = shelf_disk(&node->disk);
	const struct embedded_config config = {
		.self = node->info.id,
		.roles = ROLE_SCHEDULER,
		.founder = node == c->nodes,
		.machine = {node->info.machine_hash[0]},
		.keyring = &node->keyring,
		.seed = c->now_us + node->info.id.b[0],
		.snapshot_every = node->snapshot_every,
		.wal_file_size = 4 * BATCH_MAX,
		.schema_version = node->schema_version,
		.schema_limit = node->schema_limit,
	};
	char error[200];

	node->store = embedded_as_store(embedded_open(&config, &disk, c->now_us, error));
	must(node->store != NULL);
}

static void open_external(const struct cluster *c, struct cluster_node *node)
{
	const struct external_config config = {
		.self = node->info.id,
		.boot = node->info.boot,
		.name = node->info.name,
		.keyring = &node->keyring,
		.seed = c->now_us + node->info.id.b[0],
		.database = database_open(&c->config, node->keyring.cluster, database_model_getenv,
					  c->now_us),
		.has_marker = shelf_find(&node->disk, EXTERNAL_MARKER_FILE, false) != NULL,
		.embedded_store = node->embedded_store,
		.election_ms = c->config.election_ms,
		.forget_after_ms = WAIT_MAX_MS,
		.schema_version =
			schema_version_to_announce(node->schema_version, node->schema_limit),
		.snapshot_every = node->snapshot_every,
	};

	node->external = external_open(&config, c->now_us);
	node->store = external_as_store(node->external);
}

static void introduce(struct cluster *c, struct cluster_node *to, const struct cluster_node *member)
{
	for (enum view view = 0; view < VIEW_COUNT; view++)
		cluster_notify(
			c, to,
			(struct notification){.kind = NOTIFY_MEMBER,
					      .member = {view, MEMBER_ALIVE, &member->info}});
}

void cluster_start(struct cluster *c, struct cluster_node *node)
{
	if (node->store != NULL)
		return;
	node->info.boot++;
	if (c->database.kind == CONFIG_STORE_EMBEDDED)
		open_embedded(c, node);
	else
		open_external(c, node);
	for (struct cluster_node *other = c->nodes; other < c->nodes + CLUSTER_NODES; other++) {
		if (other->store == NULL ||
		    strcmp(other->keyring.cluster, node->keyring.cluster) != 0)
			continue;
		introduce(c, node, other);
		introduce(c, other, node);
	}
}

void cluster_kill(struct cluster_node *node)
{
	store_close(node->store);
	node->store = NULL;
	node->external = NULL;
	node->leader = (struct notification){0};
	node->position = node->ready_standbys = 0;
}

struct cluster_node *cluster_next(struct cluster *c, const struct cluster_node *node)
{
	return &c->nodes[(node - c->nodes + 1) % CLUSTER_NODES];
}

static void keep_waiting(struct cluster *c, uint32_t *waited_ms)
{
	must(*waited_ms < WAIT_MAX_MS);
	++*waited_ms;
	run_one_ms(c);
}

struct cluster_node *cluster_await_director(struct cluster *c, const struct cluster_node *except)
{
	for (uint32_t waited_ms = 0;; keep_waiting(c, &waited_ms))
		for (struct cluster_node *node = c->nodes; node < c->nodes + CLUSTER_NODES; node++)
			if (node != except && node->leader.leader.serving &&
			    (c->unchecked || node->leader.leader.epoch.term == c->latest_term))
				return node;
}

struct cluster_node *cluster_start_all(struct cluster *c)
{
	uint32_t waited_ms = 0;

	for (int i = 0; i < CLUSTER_NODES; i++)
		cluster_start(c, &c->nodes[i]);
	while (cluster_await_director(c, NULL)->ready_standbys < CLUSTER_NODES - 1)
		keep_waiting(c, &waited_ms);
	cluster_run(c, 1000);
	return cluster_await_director(c, NULL);
}

/* ---- requests ---- */

static uint64_t submit(struct cluster *c, struct cluster_node *node, enum notification_kind kind,
		       struct bytes batch)
{
	uint64_t token = ++c->last_token;

	must(token < CLUSTER_HISTORY_MAX);
	c->requests[token] = (struct cluster_request){.node = node, .latest_term = c->latest_term};
	cluster_notify(c, node,
		       (struct notification){.kind = kind,
					     .batch = {.token = token,
						       .epoch = node->leader.leader.epoch,
						       .batch = batch}});
	return token;
}

uint64_t cluster_put(struct cluster *c, struct cluster_node *node, struct bytes key,
		     struct bytes value)
{
	struct buffer batch;
	struct pack p;

	buffer_init(&batch, FRAME_MAX);
	pack_init(&p, &batch);
	pack_array(&p, 2);
	pack_u64(&p, c->last_token + 1);
	pack_array(&p, 2);
	pack_bin(&p, key);
	pack_bin(&p, value);
	uint64_t token = submit(c, node, NOTIFY_COMMIT, buffer_bytes(&batch));
	buffer_fini(&batch);
	return token;
}

uint64_t cluster_commit(struct cluster *c, struct cluster_node *node, const char *key, size_t size)
{
	static uint8_t value[BATCH_MAX + 1];

	must(size <= sizeof(value));
	memset(value, 'S', size);
	return cluster_put(c, node, bytes_str(key), bytes_of(value, size));
}

uint64_t cluster_fence(struct cluster *c, struct cluster_node *node)
{
	return submit(c, node, NOTIFY_FENCE, BYTES(""));
}

enum err cluster_await(struct cluster *c, uint64_t token)
{
	uint32_t waited_ms = 0;

	while (!c->requests[token].answered)
		keep_waiting(c, &waited_ms);
	return c->requests[token].err;
}

void cluster_churn(struct cluster *c, struct cluster_node *node, uint32_t count, size_t size)
{
	for (uint32_t i = 0; i < count; i++) {
		const char key[] = {'k', (char)('0' + i % 8), '\0'};
		enum err err = cluster_await(c, cluster_commit(c, node, key, size + i % 7));

		must(err == OK);
		cluster_run(c, 100);
	}
}

bool cluster_has_key(const struct cluster_node *node, const char *key)
{
	struct bytes value;

	return kv_get(store_map(node->store), bytes_str(key), &value) == OK;
}

static bool is_same_map(const struct kv *a, const struct kv *b)
{
	struct bytes key = {0}, value, other;

	while (kv_next(a, key, &key, &value) == OK)
		if (kv_get(b, key, &other) != OK || !bytes_equal(value, other))
			return false;
	return kv_count(a) == kv_count(b);
}

void cluster_await_agreement(struct cluster *c)
{
	const struct kv *map = store_map(cluster_await_director(c, NULL)->store);
	uint32_t waited_ms = 0;

	for (const struct cluster_node *node = c->nodes; node < c->nodes + CLUSTER_NODES; node++)
		while (node->store != NULL && !is_same_map(map, store_map(node->store)))
			keep_waiting(c, &waited_ms);
}
