/* Drives the external store's reader and writer with blocking requests. Like a scheduler's, each
 * write is conditional on the head, so a scheduler or a second command makes it fail. */
#include "cli/store_copy/database_copy.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/retry.h"
#include "cli/setup/database_setup.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/config/database_config.h"
#include "sched/store/external/reader.h"
#include "sched/store/external/writer.h"

#define RETRY_TOTAL_MS 25000 /* outlasts throttling and an etcd election */
/* How long the head must stay unchanged: above an idle leader's heartbeat interval, or the time in
 * which a standby takes a vacant role. Safety rests on the conditional write, not on these. */
#define QUIET_MS          4000
#define QUIET_METERED_MS  7000
#define QUIET_VACANT_MS   1000
#define PROGRESS_EVERY_MS 1000

struct database_copy {
	struct store_copy base;
	struct config config;
	const struct keyring *keyring;
	struct keyring later_keys;
	struct database_client *client;
	struct store_head head;
	struct buffer head_record; /* empty if there is no head */
	struct store_write write;
	int64_t progress_ms;
};

/* ---- requests ---- */

static bool is_transient(enum database_status status)
{
	return status == DATABASE_NETWORK || status == DATABASE_TIMEOUT ||
	       status == DATABASE_THROTTLED || status == DATABASE_UNAVAILABLE;
}

static struct database_result call(struct database_copy *c, struct database_request request)
{
	struct database_result result = database_client_call(c->client, &request);
	struct retry retry = retry_pausing_for(RETRY_COSTLY, RETRY_TOTAL_MS);

	while (is_transient(result.status) && !retry_is_over(&retry)) {
		store_copy_report("retrying: %s", result.message);
		(void)retry_wait(&retry);
		result = database_client_call(c->client, &request);
	}
	return result;
}

/* An empty `expected` stands for no head. */
static int expect_head(struct database_copy *c, struct bytes expected)
{
	const struct database_result result =
		call(c, (struct database_request){.operation = DATABASE_GET,
						  .key = BYTES(LAYOUT_HEAD_KEY)});

	if (result.status != DATABASE_OK)
		return database_client_report(&result);
	if (!bytes_equal(result.record_count > 0 ? result.records[0].value : BYTES(""), expected))
		return fail(EXIT_CONFIG,
			    "%s is in use by a scheduler or another command; stop all schedulers, "
			    "and try again",
			    c->base.name);
	return EXIT_OK;
}

static void set_head(struct database_copy *c, const struct store_head *head, struct bytes record)
{
	static const enum copy_state states[] = {
		[HEAD_ACTIVE] = COPY_ACTIVE,
		[HEAD_IMPORTING] = COPY_STAGED,
		[HEAD_MIGRATED] = COPY_SEALED,
	};

	buffer_clear(&c->head_record);
	buffer_must_append(&c->head_record, record);
	c->head = *head;
	c->base.state = states[head->state];
	c->base.identity = (struct copy_identity){head->store, head->epoch, head->import};
	if (id_is_none(head->import.generation_id))
		c->base.identity.import.generation_id = head->store;
}

static int load_head(struct database_copy *c)
{
	const struct database_result probe = database_setup_probe(c->client);
	struct store_head head;

	if (probe.status != DATABASE_OK || probe.record_count == 0)
		return database_client_report(&probe);
	if (layout_open_head(c->keyring, probe.records[0].value, &head) != OK &&
	    layout_open_head(&c->later_keys, probe.records[0].value, &head) != OK)
		return fail(EXIT_CONFIG, "the state of cluster \"%s\" in %s %s",
			    c->keyring->cluster, c->base.name,
			    database_setup_state_problem(&probe, c->keyring));
	set_head(c, &head, probe.records[0].value);
	return EXIT_OK;
}

static struct store_head *begin_write(struct database_copy *c)
{
	store_write_begin(&c->write, &c->head);
	return &c->write.head;
}

static int swap_head(struct database_copy *c, struct database_request request)
{
	const struct database_result result = call(c, request);

	/* The conflict may be with an earlier try of this same write. */
	return result.status == DATABASE_CONFLICT ? expect_head(c, request.value)
						  : database_client_report(&result);
}

static int finish_write(struct database_copy *c)
{
	const int code =
		swap_head(c, store_write_request(&c->write, buffer_bytes(&c->head_record)));

	if (code == EXIT_OK)
		set_head(c, &c->write.head, buffer_bytes(&c->write.head_record));
	return code;
}

static void show_progress(struct database_copy *c, uint64_t done, uint64_t total)
{
	if (done > 0 && monotonic_ms() < c->progress_ms + PROGRESS_EVERY_MS)
		return;
	c->progress_ms = monotonic_ms();
	if (done > 0 && done < total)
		store_copy_report("  %" PRIu64 "%%", 100 * done / total);
}

/* ---- operations ---- */

static int check_idle(struct store_copy *copy)
{
	struct database_copy *c = (struct database_copy *)copy;
	int quiet_ms = database_client_database(c->client)->metered ? QUIET_METERED_MS : QUIET_MS;
	int code = EXIT_OK;

	if (id_is_none(c->head.leader))
		quiet_ms = QUIET_VACANT_MS;
	store_copy_report("checking that no scheduler writes to %s", copy->name);
	struct retry quiet = retry_pausing_for(RETRY_PROGRESS, quiet_ms);

	while (code == EXIT_OK && retry_wait(&quiet))
		code = expect_head(c, buffer_bytes(&c->head_record));
	return code;
}

static int check_target(struct store_copy *copy, const struct copy_identity *incoming,
			bool overwrite)
{
	static const char *const contents[] = {
		[COPY_STAGED] = "another unfinished migration or restore",
		[COPY_ACTIVE] = "the state",
		[COPY_SEALED] = "the data that an earlier migration kept",
	};
	const bool is_rerun = copy->state == COPY_STAGED &&
			      id_equal(copy->identity.store, incoming->store) &&
			      id_equal(copy->identity.import.migration, incoming->import.migration);

	if (copy->state == COPY_EMPTY || is_rerun)
		return EXIT_OK;
	if (!overwrite)
		return fail(
			EXIT_CONFIG,
			"%s is not empty: it holds %s of store %s; add --overwrite to delete that",
			copy->name, contents[copy->state], id_text(copy->identity.store).s);
	return copy->state == COPY_ACTIVE ? check_idle(copy) : EXIT_OK;
}

static int read_page(struct database_copy *c, struct store_reader *reader, uint64_t *done)
{
	const struct database_result page = call(c, store_reader_request(reader));

	if (page.status != DATABASE_OK)
		return database_client_report(&page);
	*done += page.record_count;
	const enum err err = store_reader_feed(reader, &page, NULL);
	if (err == OK)
		return EXIT_OK;
	const int code = expect_head(c, buffer_bytes(&c->head_record));

	return code != EXIT_OK ? code
			       : fail(EXIT_ERROR, "%s has a damaged record %s: %s", c->base.name,
				      store_reader_next_key(reader).s, err_text(err));
}

static int read_rows(struct store_copy *copy, struct kv **map)
{
	struct database_copy *c = (struct database_copy *)copy;
	const uint64_t total = c->head.snapshot_end - c->head.snapshot_first + c->head.log.record -
			       c->head.snapshot.record;
	struct store_reader reader;
	uint64_t done = 0;
	int code = EXIT_OK;

	store_reader_init(&reader, c->keyring);
	reader.later_keys = &c->later_keys;
	store_reader_follow(&reader, &c->head, NULL);
	while (code == EXIT_OK && !store_reader_is_current(&reader)) {
		show_progress(c, done, total);
		code = read_page(c, &reader, &done);
	}
	if (code == EXIT_OK)
		*map = kv_snapshot(reader.map);
	store_reader_fini(&reader);
	return code;
}

/* Become an empty staged copy. The numbering continues after a gap, and the hash chain restarts, so
 * that a scheduler which still has the old contents in memory reloads. */
static int reset(struct database_copy *c, const struct copy_identity *identity)
{
	struct store_head *head = begin_write(c);

	head->state = HEAD_IMPORTING;
	head->store = identity->store;
	head->epoch = identity->epoch;
	head->import = identity->import;
	head->leader = head->successor = id_none;
	head->scheduler_count = 0;
	head->note[0] = '\0';
	head->log.record++;
	head->log.position++;
	randombytes_buf(&head->log.chain, sizeof(head->log.chain));
	head->snapshot = head->log;
	head->snapshot_first = head->snapshot_end = head->chunks_end;
	int code = finish_write(c);

	while (code == EXIT_OK && store_head_has_garbage(&c->head)) {
		begin_write(c);
		store_write_add_trim(&c->write);
		code = finish_write(c);
	}
	return code;
}

static int stage(struct store_copy *copy, const struct copy_identity *identity,
		 const struct kv *map)
{
	struct database_copy *c = (struct database_copy *)copy;
	struct snapshot_upload upload;
	int code = reset(c, identity);

	snapshot_upload_init(&upload, &c->head, map);
	for (bool complete = false; code == EXIT_OK && !complete;) {
		show_progress(c, kv_size(map) - kv_size(upload.frozen), kv_size(map));
		begin_write(c);
		complete = store_write_add_snapshot(&c->write, &upload);
		code = finish_write(c);
	}
	snapshot_upload_fini(&upload);
	return code;
}

/* Any new head will do, so a conflict with a running director's write is no failure. */
static int prevent_seal(struct store_copy *copy)
{
	struct database_copy *c = (struct database_copy *)copy;

	begin_write(c);
	const struct database_result result =
		call(c, store_write_request(&c->write, buffer_bytes(&c->head_record)));

	if (result.status != DATABASE_OK && result.status != DATABASE_CONFLICT)
		return database_client_report(&result);
	copy->state = COPY_EMPTY;
	const int code = load_head(c);

	if (code == EXIT_OK && copy->state != COPY_ACTIVE)
		return fail(EXIT_CONFIG,
			    "another command has just sealed or replaced %s; nothing was deleted",
			    copy->name);
	return code;
}

static int seal(struct store_copy *copy, struct id migration, const char *target_name)
{
	struct database_copy *c = (struct database_copy *)copy;
	struct store_head *head = begin_write(c);

	head->state = HEAD_MIGRATED;
	head->import.migration = migration;
	snprintf(head->note, sizeof(head->note), "%s", target_name);
	return finish_write(c);
}

static int activate(struct store_copy *copy)
{
	struct database_copy *c = (struct database_copy *)copy;

	begin_write(c)->state = HEAD_ACTIVE;
	return finish_write(c);
}

static int discard_staged(struct store_copy *copy)
{
	struct database_copy *c = (struct database_copy *)copy;
	const int code = reset(c, &copy->identity);

	if (code != EXIT_OK)
		return code;
	const struct database_request delete_head = {.operation = DATABASE_SWAP,
						     .key = BYTES(LAYOUT_HEAD_KEY),
						     .expected = buffer_bytes(&c->head_record)};

	return swap_head(c, delete_head);
}

static void close_copy(struct store_copy *copy)
{
	struct database_copy *c = (struct database_copy *)copy;

	if (c->client)
		database_client_close(c->client);
	store_write_fini(&c->write);
	buffer_fini(&c->head_record);
	keyring_wipe(&c->later_keys);
	free(c);
}

int database_copy_open(const struct config *config, uint32_t store,
		       const struct credentials *credentials, struct store_copy **out)
{
	static const struct store_copy_ops ops = {
		.close = close_copy,
		.check_source = check_idle,
		.check_target = check_target,
		.read = read_rows,
		.stage = stage,
		.prevent_seal = prevent_seal,
		.seal = seal,
		.activate = activate,
		.discard_staged = discard_staged,
	};
	struct database_copy *c = must_calloc(1, sizeof(*c));
	char error[CONFIG_ERROR_MAX];

	*out = &c->base;
	c->base.ops = &ops;
	c->config = *config;
	c->config.store = store;
	c->keyring = &credentials->keyring;
	credentials_later_store_keys(credentials, &c->later_keys);
	buffer_init(&c->head_record, DATABASE_VALUE_MAX);
	store_write_init(&c->write, c->keyring);
	if (config_check_database(&c->config, error) != OK)
		return fail(EXIT_CONFIG, "%s", error);
	c->client = database_client_open(&c->config, c->keyring->cluster);
	c->base.name = database_client_database(c->client)->name;
	c->write.metered = database_client_database(c->client)->metered;
	return load_head(c);
}
