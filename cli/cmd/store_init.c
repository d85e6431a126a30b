/* `witan store init`: create the DynamoDB table. It needs neither a node nor a keyring. */
#include "cli/cmd/store_commands.h"

#include <stdio.h>

#include "cli/setup/dynamodb_table.h"
#include "core/config/database_config.h"

/* Each sets the setting of the same name. */
const struct command_option store_init_options[] = {
	{.name = "--store", .value = "NAME", .help = "Back end, instead of the configured one"},
	{.name = "--dynamodb_table",
	 .alias = "--dynamodb-table",
	 .value = "NAME",
	 .help = "Table to create"},
	{.name = "--dynamodb_region",
	 .alias = "--dynamodb-region",
	 .value = "REGION",
	 .help = "AWS region of the table"},
	{.name = "--dynamodb_endpoint",
	 .alias = "--dynamodb-endpoint",
	 .value = "URL",
	 .help = "URL of the DynamoDB API"},
	{0},
};

static int create_table(const struct config *config)
{
	struct database_client *client = database_client_open(config, "");
	const int code = dynamodb_table_ensure(client, config);

	database_client_close(client);
	if (code == EXIT_OK)
		printf("DynamoDB table %s is ready\n", config->dynamodb_table);
	return code;
}

int store_init_run(struct command_context *ctx)
{
	struct config *config = ctx->config;
	char error[CONFIG_ERROR_MAX];

	for (const struct command_option *option = store_init_options; option->name; option++) {
		const char *value = option_value(ctx->line, option->name);

		if (value && config_set(config, option->name + 2, value, ORIGIN_FLAG, error) != OK)
			return fail(EXIT_CONFIG, "%s", error);
	}
	if (config->skipped_error[0])
		return fail(EXIT_CONFIG, "%s", config->skipped_error);
	if (config->store == CONFIG_STORE_EMBEDDED)
		return fail(EXIT_CONFIG, "the embedded store is created by `witan init`; to create "
					 "a DynamoDB table, add --store=dynamodb");
	if (config->store == CONFIG_STORE_ETCD) {
		puts("etcd needs no setup; `witan doctor` checks the connection");
		return EXIT_OK;
	}
	if (config_check_database(config, error) != OK)
		return fail(EXIT_CONFIG, "%s", error);
	return create_table(config);
}
