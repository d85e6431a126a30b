/* DescribeTable and CreateTable. The table's name was validated, and needs no escaping. */
#include "cli/setup/dynamodb_table.h"

#include <stdio.h>

#include "cli/base/fail.h"
#include "cli/base/retry.h"

/* DynamoDB usually takes a few seconds. */
#define CREATE_TIMEOUT_MS 300000
#define BODY_MAX          1024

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

struct dynamodb_table dynamodb_table_describe(struct database_client *client,
					      const struct config *config)
{
	char body[BODY_MAX];
	const struct adapter_command command = {
		"DescribeTable",
		body,
		{"Table/TableStatus", "Table/Replicas/[]/RegionName", KEY_NAME, KEY_NAME, ATTRIBUTE,
		 ATTRIBUTE, ATTRIBUTE, ATTRIBUTE, ATTRIBUTE}};

	snprintf(body, sizeof(body), "{\"TableName\":\"%s\"}", config->dynamodb_table);
	struct dynamodb_table table = {.result = database_client_command(client, &command)};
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

static int create_table(struct database_client *client, const struct config *config)
{
	char body[BODY_MAX];
	const struct adapter_command command = {.action = "CreateTable", .body = body};

	snprintf(body, sizeof(body),
		 "{\"TableName\":\"%s\",\"BillingMode\":\"PAY_PER_REQUEST\",\"KeySchema\":["
		 "{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"},"
		 "{\"AttributeName\":\"sk\",\"KeyType\":\"RANGE\"}],\"AttributeDefinitions\":["
		 "{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"},"
		 "{\"AttributeName\":\"sk\",\"AttributeType\":\"S\"}]}",
		 config->dynamodb_table);
	printf("creating DynamoDB table %s\n", config->dynamodb_table);
	fflush(stdout);
	const struct database_result result = database_client_command(client, &command);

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
