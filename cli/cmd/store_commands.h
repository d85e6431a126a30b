/* The subcommands of `witan store` that have a file of their own. */
#pragma once

#include "cli/cmd/common.h"

extern const struct command_option store_init_options[];
extern const struct command_option store_salvage_options[];
extern const struct command_option store_source_options[];
extern const struct command_option store_migrate_options[];

int store_init_run(struct command_context *ctx);
int store_backup_run(struct command_context *ctx);
int store_restore_run(struct command_context *ctx);
int store_salvage_run(struct command_context *ctx);
int store_dropped_run(struct command_context *ctx);
int store_migrate_run(struct command_context *ctx);
int store_export_run(struct command_context *ctx); /* in store_migrate.c */
