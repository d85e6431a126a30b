/* DescribeTable and CreateTable. */
#include "cli/setup/dynamodb_table.h"

#include <stdio.h>

#include "cli/base/fail.h"
#include "cli/base/retry.h"
#include "core/base/json_output.h"
#include "core/cloud/url.h"

/* DynamoDB usually takes a few seconds. */
#define CREATE_TIMEOUT_MS 300000

#define KEY_NAME          "Table/KeySchema/[]/AttributeName"
#define ATTRIBUTE                                                                                  \
	"Table/AttributeDefinitions/[]/AttributeName", "Table/AttributeDefinitions/[]/"            \
						       "AttributeType"

enum { FIELD_STATUS, FIELD_REPLICA, FIELD_PARTITION_KEY, FIELD_SORT_KEY, FIELD_ATTRIBUTES };
/* Secondary indexes add attributes. The types of further ones are not checked. */
#define ATTRIBUTES_MAX 5

static bool has_string_key(const struct database_record *fields, int field, struct bytes name)
{
	for (int i = FIELD_ATTRIBUTES; i < FIELD_ATTRIBUTES + 2 * ATTRIBUTES_MAX; i += 2)
		if (bytes_equal(fields[i].value, name) &&
		    !bytes_equal(fields[i + 1].value, BYTES("S")))
			return false;
	return bytes_equal(fields[field].value, name);
}

/* Takes `request`, which becomes the command's body. */
static struct database_result send_command(struct database_client *client,
					   struct adapter_command command, json_t *request)
{
	struct url_builder body;

	url_init(&body);
	url_add_json(&body, request);
	command.body = url_end(&body);
	const struct database_result result = database_client_command(client, &command);

	url_fini(&body);
	return result;
}

static json_t *make_request(const struct config *config)
{
	return json_pack("{s:o}", "TableName", json_from_string(config->dynamodb_table));
}

struct dynamodb_table dynamodb_table_describe(struct database_client *client,
					      const struct config *config)
{
	const struct adapter_command command = {
		.action = "DescribeTable",
		.paths = {"Table/TableStatus", "Table/Replicas/[]/RegionName", KEY_NAME, KEY_NAME,
			  ATTRIBUTE, ATTRIBUTE, ATTRIBUTE, ATTRIBUTE, ATTRIBUTE}};
	struct dynamodb_table table = {.result =
					       send_command(client, command, make_request(config))};
	const struct database_record *fields = table.result.records;

	if (table.result.status != DATABASE_OK)
		return table;
	table.ready = bytes_equal(fields[FIELD_STATUS].value, BYTES("ACTIVE")) ||
		      bytes_equal(fields[FIELD_STATUS].value, BYTES("UPDATING"));
	if (!has_string_key(fields, FIELD_PARTITION_KEY, BYTES("pk")) ||
	    !has_string_key(fields, FIELD_SORT_KEY, BYTES("sk")))
		table.problem = "has other keys than the strings pk and sk";
	else if (fields[FIELD_REPLICA].value.len > 0)
		table.problem = "is a global table, whose transactions do not span regions";
	else if (!table.ready && !bytes_equal(fields[FIELD_STATUS].value, BYTES("CREATING")))
		table.problem = "is being deleted, is archived, or has lost its encryption key";
	return table;
}

/* A list that gives a property of the keys pk and sk. */
static json_t *describe_keys(const char *property, const char *of_pk, const char *of_sk)
{
	return json_pack("[{s:s, s:s}, {s:s, s:s}]", "AttributeName", "pk", property, of_pk,
			 "AttributeName", "sk", property, of_sk);
}

static int create_table(struct database_client *client, const struct config *config)
{
	const struct adapter_command command = {.action = "CreateTable"};
	json_t *request = make_request(config);

	json_add_member(request, "BillingMode", json_string("PAY_PER_REQUEST"));
	json_add_member(request, "KeySchema", describe_keys("KeyType", "HASH", "RANGE"));
	json_add_member(request, "AttributeDefinitions", describe_keys("AttributeType", "S", "S"));
	printf("creating DynamoDB table %s\n", config->dynamodb_table);
	fflush(stdout);
	const struct database_result result = send_command(client, command, request);

	return result.status == DATABASE_CONFLICT ? EXIT_OK : database_client_report(&result);
}

int dynamodb_table_ensure(struct database_client *client, const struct config *config)
{
	struct retry retry = retry_within(RETRY_OUTSIDE, CREATE_TIMEOUT_MS);
	struct dynamodb_table table = dynamodb_table_describe(client, config);

	if (table.result.status == DATABASE_NO_TABLE) {
		const int code = create_table(client, config);

		if (code != EXIT_OK)
			return code;
		table = dynamodb_table_describe(client, config);
	}
	/* DescribeTable is eventually consistent, and may not find a new table at first. */
	while (table.result.status == DATABASE_NO_TABLE ||
	       (table.result.status == DATABASE_OK && !table.ready && !table.problem)) {
		if (!retry_wait(&retry))
			return fail(
				EXIT_TIMEOUT,
				"DynamoDB table %s is not ready after %d s; run this again later",
				config->dynamodb_table, CREATE_TIMEOUT_MS / 1000);
		table = dynamodb_table_describe(client, config);
	}
	if (table.problem)
		return fail(EXIT_CONFIG, "DynamoDB table %s %s; choose another dynamodb_table",
			    config->dynamodb_table, table.problem);
	return database_client_report(&table.result);
}
