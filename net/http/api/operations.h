/* The operations that the route table lists. */
#pragma once

#include "net/http/api/call.h"

/* access.c */
extern const struct api_operation api_user_list, api_user_add, api_user_password, api_user_role,
	api_user_remove, api_token_list, api_token_create, api_token_revoke, api_whoami, api_login,
	api_logout, api_user_link, api_user_unlink;
/* array_reader.c */
extern const struct api_operation api_job_reader, api_job_output_confirm;
/* calendar.c */
extern const struct api_operation api_calendar_list, api_calendar_get, api_calendar_remove,
	api_calendar_pause, api_calendar_resume, api_calendar_put;
/* cluster.c */
extern const struct api_operation api_status, api_health, api_stats, api_member_list,
	api_audit_list;
/* director.c */
extern const struct api_operation api_director, api_switch_over, api_drill;
/* events.c */
extern const struct api_operation api_event_list, api_event_stream, api_event_send, api_query_send;
/* owner_limits.c */
extern const struct api_operation api_limit_list, api_limit_get, api_limit_put, api_limit_patch,
	api_limit_remove;
/* windows.c */
extern const struct api_operation api_window_list, api_window_add, api_window_set,
	api_window_cancel, api_window_jobs;

/* groups.c */
extern const struct api_operation api_group_list, api_group_get, api_group_workers,
	api_group_remove, api_group_put, api_group_patch;
/* jobs.c */
extern const struct api_operation api_job_list, api_job_get, api_job_steps, api_job_why,
	api_job_wait, api_job_cancel, api_job_stop, api_job_resume, api_job_abort, api_job_requeue,
	api_job_retry, api_job_skip, api_job_archive, api_job_attempts, api_job_set;

/* job_bulk.c */
extern const struct api_operation api_jobs_cancel, api_jobs_retry;
/* monitoring.c */
extern const struct api_operation api_problem_list, api_metrics, api_prometheus_targets;
/* network.c */
extern const struct api_operation api_discovery, api_rtt;
/* nodes.c */
extern const struct api_operation api_invite_list, api_invite_create, api_invite_revoke,
	api_login_node_list, api_login_node_put, api_node_revoke;
/* output.c */
extern const struct api_operation api_job_output, api_job_output_stream;
/* services.c */
extern const struct api_operation api_service_list, api_service_get, api_service_put,
	api_service_remove;
/* store.c */
extern const struct api_operation api_store_status, api_confirm_loss, api_store_retire,
	api_store_backup;
/* submit.c */
extern const struct api_operation api_job_submit, api_job_plan, api_service_run;
extern const struct api_operation api_calendar_run;
/* usage.c */
extern const struct api_operation api_usage_list, api_load_list, api_activity_list;
/* reboots.c */
extern const struct api_operation api_reboot_list, api_reboot_start, api_reboot_cancel,
	api_reboot_resume;
/* workers.c */
extern const struct api_operation api_drain_list, api_worker_list, api_worker_get, api_worker_drain,
	api_worker_disable, api_worker_enable, api_worker_restore, api_worker_discard,
	api_worker_remove;
extern const struct api_operation api_upload, api_job_files, api_job_files_confirm,
	api_job_files_delete;
