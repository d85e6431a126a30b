/* The top-level commands. NAME_command is defined in NAME.c, except that start.c also has
 * `scheduler` and `worker`. */
#ifndef CLI_CMD_COMMANDS_H
#define CLI_CMD_COMMANDS_H

#include "cli/base/command.h"

extern const struct command audit_command;
extern const struct command calendar_command;
extern const struct command certificate_command;
extern const struct command config_command;
extern const struct command dev_command;
extern const struct command director_command;
extern const struct command discovery_command;
extern const struct command doctor_command;
extern const struct command drill_command;
extern const struct command event_command;
extern const struct command events_command;
extern const struct command watch_command;
extern const struct command exec_command;
extern const struct command get_command;
extern const struct command group_command;
extern const struct command limit_command;
extern const struct command init_command;
extern const struct command invite_command;
extern const struct command job_command;
extern const struct command jobs_command;
extern const struct command join_command;
extern const struct command keeper_command;
extern const struct command session_command;
extern const struct command keys_command;
extern const struct command label_command;
extern const struct command login_command;
extern const struct command logout_command;
extern const struct command logs_command;
extern const struct command member_command;
extern const struct command members_command;
extern const struct command metrics_command;
extern const struct command node_command;
extern const struct command plan_command;
extern const struct command query_command;
extern const struct command rtt_command;
extern const struct command run_command;
extern const struct command scheduler_command;
extern const struct command secure_command;
extern const struct command service_command;
extern const struct command start_command;
extern const struct command status_command;
extern const struct command store_command;
extern const struct command submit_command;
extern const struct command top_command;
extern const struct command version_command;
extern const struct command whoami_command;
extern const struct command token_command;
extern const struct command usage_command;
extern const struct command login_node_command;
extern const struct command user_command;
extern const struct command why_command;
extern const struct command worker_command;
extern const struct command workers_command;

#endif
