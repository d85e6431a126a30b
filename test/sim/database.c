/* Carries requests to the database model, injects faults, and checks every write. */
#include "test/sim/database.h"

#include "core/base/must.h"
#include "net/fetch/reader.h"
#include "sched/store/external/reader.h"
#include "test/database/model.h"

enum fault {
	FAULT_REFUSE,
	FAULT_DROP, /* requests time out and never arrive */
	FAULT_LATE, /* half of them time out, and arrive at any time within 30 s */
	FAULT_SLOW,
	FAULT_OVERLOADED,
	FAULT_READ_ONLY,
	FAULT_COUNT,
};

static const char *const fault_names[FAULT_COUNT] = {"refuse", "drop",       "late",
						     "slow",   "overloaded", "read-only"};

struct sim_database {
	struct database_model model;
	struct store_reader reader;
	struct outbox *applied;
	struct buffer response;
	uint64_t fault_until_us[][FAULT_COUNT]; /* by host number; 0 is for all hosts */
};

bool sim_database_open(struct sim *s, const char *name)
{
	bool is_etcd = strcmp(name, "etcd") == 0;

	if (!is_etcd && strcmp(name, "dynamodb") != 0)
		return strcmp(name, "embedded") == 0;
	struct sim_database *db =
		calloc(1, sizeof(*db) + (s->hosts + 1) * sizeof(db->fault_until_us[0]));
	must(db != NULL);
	database_model_init(&db->model, is_etcd ? CONFIG_STORE_ETCD : CONFIG_STORE_DYNAMODB);
	if (s->seed % 4 == 0)
		db->model.page_max = 3;
	store_reader_init(&db->reader, &s->ring);
	db->applied = outbox_open();
	buffer_init(&db->response, FETCH_RESPONSE_MAX + FRAME_MAX);
	/* Workers need no store settings, so only every second one gets them. */
	for (uint32_t i = 0; i < s->hosts; i++)
		if ((s->host[i].config.role & ROLE_SCHEDULER) || i % 2 == 0)
			database_model_configure(&db->model, &s->host[i].config);
	s->database = db;
	return true;
}

void sim_database_close(struct sim *s)
{
	struct sim_database *db = s->database;

	if (db == NULL)
		return;
	database_model_fini(&db->model);
	store_reader_fini(&db->reader);
	outbox_close(db->applied);
	buffer_fini(&db->response);
	free(db);
}

/* ---- faults ---- */

void sim_database_fault(struct sim *s, const struct host *h, const char *name, uint64_t for_us)
{
	for (enum fault fault = 0; fault < FAULT_COUNT; fault++) {
		if (strcmp(name, fault_names[fault]) == 0) {
			s->database->fault_until_us[h != NULL ? h->index : 0][fault] =
				s->now_us + for_us;
			return;
		}
	}
	never("unknown database fault");
}

void sim_database_random_fault(struct sim *s, const struct host *h)
{
	const char *name = fault_names[rng_below(&s->rng, FAULT_COUNT)];
	uint64_t for_us = rng_between(&s->rng, 100000, 20000000);

	s->database->model.auth_token++;
	sim_database_fault(s, rng_below(&s->rng, 3) == 0 ? NULL : h, name, for_us);
}

static bool has_fault(const struct sim *s, const struct host *h, enum fault fault)
{
	return s->now_us < s->database->fault_until_us[0][fault] ||
	       s->now_us < s->database->fault_until_us[h->index][fault];
}

/* ---- checking writes ---- */

static struct bytes stored_record(const struct sim *s, const char *name)
{
	const struct model_key key = database_model_key(&s->database->model, s->ring.cluster, name);
	struct bytes value;

	return kv_get(s->database->model.records, bytes_str(key.s), &value) == OK ? value
										  : BYTES("");
}

static void replay_log(struct sim *s, struct host *writer)
{
	struct sim_database *db = s->database;

	while (!store_reader_is_current(&db->reader) && !s->broken) {
		const struct layout_key key = store_reader_next_key(&db->reader);
		const struct database_record record = {bytes_str(key.s), stored_record(s, key.s)};
		const struct database_result page = {.records = &record, .record_count = 1};

		if (store_reader_feed(&db->reader, &page, db->applied) != OK)
			sim_break(s, "1: the stored log is readable", "record %s", key.s);
	}
	for (size_t i = 0; i < outbox_count(db->applied); i++)
		truth_commit(s, writer, &outbox_at(db->applied, i)->notification);
	outbox_clear(db->applied);
}

static void check_write(struct sim *s, struct host *writer)
{
	struct sim_database *db = s->database;
	struct store_head head;
	enum err err = layout_open_head(&s->ring, stored_record(s, LAYOUT_HEAD_KEY), &head);

	must(err == OK);
	if (head.revision != db->reader.head.revision + 1) {
		sim_break(s, "1: a stale write is fenced", "host %u wrote revision %llu over %llu",
			  writer->index, (unsigned long long)head.revision,
			  (unsigned long long)db->reader.head.revision);
		return;
	}
	if (kv_count(db->model.records) !=
	    1 + head.log.record - head.log_first + head.chunks_end - head.chunks_first)
		sim_break(s, "7: the head accounts for every record", "there are %zu",
			  kv_count(db->model.records));
	store_reader_follow(&db->reader, &head, NULL);
	replay_log(s, writer);
}

/* ---- transport ---- */

static void respond(struct sim *s, const struct happening *request, uint64_t delay_us)
{
	const struct bytes body = buffer_bytes(&s->database->response);

	sim_later(s, delay_us,
		  (struct happening){.kind = HAPPEN_DATABASE_RESPONSE,
				     .host = request->host,
				     .life = request->life,
				     .a = request->a,
				     .bytes = sim_copy(body),
				     .len = body.len});
}

/* In a request, `a` is the fetch token, and `b` is set if the sender will get the response. */
void sim_database_send(struct sim *s, const struct host *h, const struct effect *effect)
{
	struct happening request = {.kind = HAPPEN_DATABASE_REQUEST,
				    .host = h->index,
				    .life = h->life,
				    .a = effect->fetch.token};
	uint64_t timeout_us = database_model_timeout_us(effect->fetch.body);
	uint64_t delay_us = rng_between(&s->rng, 500, has_fault(s, h, FAULT_SLOW) ? 1500000 : 4000);
	bool late = has_fault(s, h, FAULT_LATE) && rng_below(&s->rng, 2) == 0;

	must(h->config.role & ROLE_SCHEDULER);
	if (has_fault(s, h, FAULT_REFUSE)) {
		reader_build_error(ERR_UNREACHABLE, "connection refused", &s->database->response);
		respond(s, &request, 500);
		return;
	}
	request.b = !late && !has_fault(s, h, FAULT_DROP) && delay_us < timeout_us;
	if (!request.b) {
		reader_build_error(ERR_TIMEOUT, "timed out", &s->database->response);
		respond(s, &request, timeout_us);
	}
	if (has_fault(s, h, FAULT_DROP))
		return;
	if (late)
		delay_us = rng_below(&s->rng, UINT64_C(30000000) >> rng_below(&s->rng, 6));
	request.bytes = sim_copy(effect->fetch.body);
	request.len = effect->fetch.body.len;
	sim_later(s, delay_us, request);
}

void sim_database_serve(struct sim *s, const struct happening *request)
{
	struct database_model *model = &s->database->model;
	struct host *h = &s->host[request->host - 1];
	uint64_t writes = model->writes;

	model->overloaded = has_fault(s, h, FAULT_OVERLOADED);
	model->read_only = has_fault(s, h, FAULT_READ_ONLY);
	database_model_serve(model, bytes_of(request->bytes, request->len), &s->database->response);
	if (model->writes != writes)
		check_write(s, h);
	if (request->b)
		respond(s, request,
			rng_between(&s->rng, 100, has_fault(s, h, FAULT_SLOW) ? 500000 : 1000));
}

void sim_database_deliver(struct sim *s, struct host *h, const struct happening *response)
{
	struct event event = {.kind = EVENT_FETCHED,
			      .fetched = {response->a, bytes_of(response->bytes, response->len)}};

	host_tell(s, h, &event);
}
