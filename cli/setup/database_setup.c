/* Probes a database's permissions, limits and contents. */
#include "cli/setup/database_setup.h"

#include <stdio.h>

#include "cli/base/fail.h"
#include "cli/setup/dynamodb_table.h"
#include "sched/store/external/layout.h"

#define PROBE_KEY "probe"

/* PROBE_KEY never exists, so the condition fails, but only after the server has checked the
 * permissions, its quota and the size. Where that is free, the write is of the largest size. */
static struct database_result probe_write(struct database_client *client)
{
	static const uint8_t filler[DATABASE_WRITE_MAX / DATABASE_CHANGES_MAX];
	const bool metered = database_client_database(client)->metered;
	struct database_record changes[DATABASE_CHANGES_MAX];
	char keys[DATABASE_CHANGES_MAX][24];
	const struct database_request request = {
		.operation = DATABASE_SWAP,
		.key = BYTES(PROBE_KEY),
		.value = BYTES("1"),
		.expected = BYTES("0"),
		.changes = changes,
		.change_count = metered ? 1 : DATABASE_CHANGES_MAX,
	};

	for (uint32_t i = 0; i < request.change_count; i++) {
		snprintf(keys[i], sizeof(keys[i]), PROBE_KEY "/%u", i);
		changes[i].key = bytes_str(keys[i]);
		changes[i].value = bytes_of(filler, i == 0 ? 0 : sizeof(filler));
	}
	return database_client_call(client, &request);
}

struct database_result database_setup_probe(struct database_client *client)
{
	const struct database_request list = {.operation = DATABASE_LIST,
					      .key = BYTES(PROBE_KEY),
					      .last_key = BYTES(PROBE_KEY),
					      .limit = 1};
	const struct database_request get = {.operation = DATABASE_GET,
					     .key = BYTES(LAYOUT_HEAD_KEY)};
	struct database_result result = database_client_call(client, &list);

	if (result.status == DATABASE_OK)
		result = probe_write(client);
	if (result.status == DATABASE_OK || result.status == DATABASE_CONFLICT)
		result = database_client_call(client, &get);
	return result;
}

const char *database_setup_state_problem(const struct database_result *probe,
					 const struct keyring *keyring)
{
	struct store_head head;

	if (probe->record_count == 0)
		return NULL;
	const enum err err = layout_open_head(keyring, probe->records[0].value, &head);

	if (err == ERR_VERSION)
		return "was written by a newer version of witan; upgrade this machine";
	if (err != OK)
		return "is encrypted with another key; use that cluster's credentials or keyring, "
		       "or another cluster name";
	if (head.state == HEAD_IMPORTING)
		return "is incomplete; finish the migration or restore that was writing it";
	if (head.state == HEAD_MIGRATED)
		return "has been migrated to another store; change the `store` setting";
	return NULL;
}

static int prepare(struct database_client *client, const struct config *config,
		   const struct keyring *keyring, enum database_setup_mode mode)
{
	const char *name = database_client_database(client)->name;
	struct database_result probe = database_setup_probe(client);

	if (probe.status == DATABASE_NO_TABLE && mode == DATABASE_SETUP_CREATE) {
		const int code = dynamodb_table_ensure(client, config);

		if (code != EXIT_OK)
			return code;
		probe = database_setup_probe(client);
	}
	if (probe.status != DATABASE_OK)
		return database_client_report(&probe);
	const char *problem = database_setup_state_problem(&probe, keyring);

	if (probe.record_count == 0 && mode == DATABASE_SETUP_JOIN)
		problem = "does not exist; use the same database settings as the other schedulers";
	return problem ? fail(EXIT_CONFIG, "the state of cluster \"%s\" in %s %s", keyring->cluster,
			      name, problem)
		       : EXIT_OK;
}

int database_setup_prepare(const struct config *config, const struct keyring *keyring,
			   enum database_setup_mode mode)
{
	if (config->store == CONFIG_STORE_EMBEDDED)
		return EXIT_OK;
	struct database_client *client = database_client_open(config, keyring->cluster);
	const int code = prepare(client, config, keyring, mode);

	database_client_close(client);
	return code;
}
