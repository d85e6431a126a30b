/* The route table, and the operations that concern the server itself. */
#include "net/http/api/routes.h"

#include "core/base/must.h"
#include "net/http/api/openapi.h"
#include "net/http/api/operations.h"
#include "net/http/builtin/builtin.h"

static API_SCHEMA(probe_schema, "Probe", NULL,
		  FIELD("status", STRING, "Always ok; a failure has status 503", .required = true));

static const struct api_operation healthz = {
	.id = "checkLive",
	.summary = "Check that this scheduler responds",
	.builtin = builtin_healthz,
	.is_public = true,
	.response = &probe_schema,
};

static const struct api_operation readyz = {
	.id = "checkReady",
	.summary = "Check that this scheduler knows a director",
	.builtin = builtin_readyz,
	.is_public = true,
	.response = &probe_schema,
};

static const struct api_operation ca_certificate = {
	.id = "getCertificate",
	.summary = "Download the cluster's CA certificate",
	.builtin = builtin_ca,
	.is_public = true,
	.response_type = "application/x-pem-file",
};

/* Anyone may ask for the document, so it is generated only once. */
static void get_openapi(struct exchange *x)
{
	static char *text;

	if (!text) {
		json_auto_t *document = openapi_document(api_routes);

		text = json_dumps(document, JSON_COMPACT);
		must(text);
	}
	exchange_respond(x, 200, "application/json", bytes_str(text));
}

static const struct api_operation openapi = {
	.id = "getOpenApi",
	.summary = "Download this document",
	.builtin = get_openapi,
	.is_public = true,
	.response_type = "application/json",
};

static const struct api_operation rpc_tunnel = {
	.id = "callRpc",
	.summary = "Send one encoded RPC",
	.description = "The transport of the remote CLI. The required role depends on the RPC.",
	.builtin = builtin_rpc,
	.body_type = "application/octet-stream",
	.response_type = "application/octet-stream",
};

const struct api_route api_routes[] = {
	{"GET", "/v1/status", "cluster", &api_status},
	{"GET", "/v1/health", "cluster", &api_health},
	{"GET", "/v1/problems", "cluster", &api_problem_list},
	{"GET", "/v1/stats", "cluster", &api_stats},
	{"GET", "/v1/members", "cluster", &api_member_list},
	{"GET", "/v1/discovery", "cluster", &api_discovery},
	{"GET", "/v1/rtt", "cluster", &api_rtt},
	{"GET", "/v1/usage", "cluster", &api_usage_list},
	{"GET", "/v1/audit", "cluster", &api_audit_list},

	{"GET", "/v1/activity", "workers", &api_activity_list},
	{"GET", "/v1/load", "workers", &api_load_list},
	{"GET", "/v1/drains", "workers", &api_drain_list},
	{"GET", "/v1/workers", "workers", &api_worker_list},
	{"GET", "/v1/workers/{name}", "workers", &api_worker_get},
	{"DELETE", "/v1/workers/{name}", "workers", &api_worker_remove},
	{"POST", "/v1/workers/{name}/drain", "workers", &api_worker_drain},
	{"POST", "/v1/workers/{name}/disable", "workers", &api_worker_disable},
	{"POST", "/v1/workers/{name}/enable", "workers", &api_worker_enable},
	{"POST", "/v1/workers/{name}/restore", "workers", &api_worker_restore},
	{"POST", "/v1/workers/{name}/discard", "workers", &api_worker_discard},
	{"GET", "/v1/reboots", "workers", &api_reboot_list},
	{"POST", "/v1/reboots", "workers", &api_reboot_start},
	{"POST", "/v1/reboots/cancel", "workers", &api_reboot_cancel},
	{"POST", "/v1/reboots/resume", "workers", &api_reboot_resume},

	{"GET", "/v1/director", "director", &api_director},
	{"POST", "/v1/director/switch-over", "director", &api_switch_over},
	{"POST", "/v1/director/drill", "director", &api_drill},
	{"POST", "/v1/director/confirm-loss", "director", &api_confirm_loss},

	{"GET", "/v1/store", "store", &api_store_status},
	{"POST", "/v1/store/retire", "store", &api_store_retire},
	{"GET", "/v1/store/backup", "store", &api_store_backup},

	{"GET", "/v1/jobs", "jobs", &api_job_list},
	{"POST", "/v1/jobs", "jobs", &api_job_submit},
	{"POST", "/v1/jobs/plan", "jobs", &api_job_plan},
	{"POST", "/v1/jobs/cancel", "jobs", &api_jobs_cancel},
	{"POST", "/v1/jobs/retry", "jobs", &api_jobs_retry},
	{"GET", "/v1/jobs/{id}", "jobs", &api_job_get},
	{"PATCH", "/v1/jobs/{id}", "jobs", &api_job_set},
	{"GET", "/v1/jobs/{id}/steps", "jobs", &api_job_steps},
	{"GET", "/v1/jobs/{id}/attempts", "jobs", &api_job_attempts},
	{"GET", "/v1/jobs/{id}/why", "jobs", &api_job_why},
	{"GET", "/v1/jobs/{id}/wait", "jobs", &api_job_wait},
	{"GET", "/v1/jobs/{id}/output", "jobs", &api_job_output},
	{"GET", "/v1/jobs/{id}/output/stream", "jobs", &api_job_output_stream},
	{"POST", "/v1/jobs/{id}/output/confirm", "jobs", &api_job_output_confirm},
	{"PUT", "/v1/jobs/{id}/reader", "jobs", &api_job_reader},
	{"GET", "/v1/jobs/{id}/files", "jobs", &api_job_files},
	{"DELETE", "/v1/jobs/{id}/files", "jobs", &api_job_files_delete},
	{"POST", "/v1/jobs/{id}/files/confirm", "jobs", &api_job_files_confirm},
	{"POST", "/v1/uploads", "jobs", &api_upload},
	{"POST", "/v1/jobs/{id}/cancel", "jobs", &api_job_cancel},
	{"POST", "/v1/jobs/{id}/stop", "jobs", &api_job_stop},
	{"POST", "/v1/jobs/{id}/resume", "jobs", &api_job_resume},
	{"POST", "/v1/jobs/{id}/abort", "jobs", &api_job_abort},
	{"POST", "/v1/jobs/{id}/retry", "jobs", &api_job_retry},
	{"POST", "/v1/jobs/{id}/requeue", "jobs", &api_job_requeue},
	{"POST", "/v1/jobs/{id}/skip", "jobs", &api_job_skip},
	{"POST", "/v1/jobs/{id}/archive", "jobs", &api_job_archive},

	{"GET", "/v1/windows", "workers", &api_window_list},
	{"POST", "/v1/windows", "workers", &api_window_add},
	{"PATCH", "/v1/windows/{name}", "workers", &api_window_set},
	{"DELETE", "/v1/windows/{name}", "workers", &api_window_cancel},
	{"GET", "/v1/windows/{name}/jobs", "workers", &api_window_jobs},
	{"GET", "/v1/groups", "groups", &api_group_list},
	{"GET", "/v1/groups/{name}", "groups", &api_group_get},
	{"PUT", "/v1/groups/{name}", "groups", &api_group_put},
	{"PATCH", "/v1/groups/{name}", "groups", &api_group_patch},
	{"DELETE", "/v1/groups/{name}", "groups", &api_group_remove},
	{"GET", "/v1/groups/{name}/workers", "groups", &api_group_workers},

	{"GET", "/v1/limits", "limits", &api_limit_list},
	{"GET", "/v1/limits/{owner}", "limits", &api_limit_get},
	{"PUT", "/v1/limits/{owner}", "limits", &api_limit_put},
	{"PATCH", "/v1/limits/{owner}", "limits", &api_limit_patch},
	{"DELETE", "/v1/limits/{owner}", "limits", &api_limit_remove},

	{"GET", "/v1/services", "services", &api_service_list},
	{"GET", "/v1/services/{name}", "services", &api_service_get},
	{"PUT", "/v1/services/{name}", "services", &api_service_put},
	{"DELETE", "/v1/services/{name}", "services", &api_service_remove},
	{"POST", "/v1/services/{name}/run", "services", &api_service_run},

	{"GET", "/v1/calendar", "calendar", &api_calendar_list},
	{"GET", "/v1/calendar/{name}", "calendar", &api_calendar_get},
	{"PUT", "/v1/calendar/{name}", "calendar", &api_calendar_put},
	{"DELETE", "/v1/calendar/{name}", "calendar", &api_calendar_remove},
	{"POST", "/v1/calendar/{name}/run", "calendar", &api_calendar_run},
	{"POST", "/v1/calendar/{name}/pause", "calendar", &api_calendar_pause},
	{"POST", "/v1/calendar/{name}/resume", "calendar", &api_calendar_resume},

	{"GET", "/v1/events", "events", &api_event_list},
	{"POST", "/v1/events", "events", &api_event_send},
	{"GET", "/v1/events/stream", "events", &api_event_stream},
	{"POST", "/v1/queries", "events", &api_query_send},

	{"POST", "/v1/login", "access", &api_login},
	{"POST", "/v1/logout", "access", &api_logout},
	{"GET", "/v1/whoami", "access", &api_whoami},
	{"GET", "/v1/users", "access", &api_user_list},
	{"POST", "/v1/users", "access", &api_user_add},
	{"DELETE", "/v1/users/{name}", "access", &api_user_remove},
	{"PUT", "/v1/users/{name}/password", "access", &api_user_password},
	{"PUT", "/v1/users/{name}/role", "access", &api_user_role},
	{"PUT", "/v1/users/{name}/account", "access", &api_user_link},
	{"DELETE", "/v1/users/{name}/account", "access", &api_user_unlink},
	{"GET", "/v1/tokens", "access", &api_token_list},
	{"POST", "/v1/tokens", "access", &api_token_create},
	{"DELETE", "/v1/tokens/{name}", "access", &api_token_revoke},
	{"GET", "/v1/invites", "access", &api_invite_list},
	{"POST", "/v1/invites", "access", &api_invite_create},
	{"DELETE", "/v1/invites/{invite}", "access", &api_invite_revoke},
	{"GET", "/v1/login-nodes", "access", &api_login_node_list},
	{"PUT", "/v1/login-nodes/{node}", "access", &api_login_node_put},
	{"POST", "/v1/members/{node}/revoke", "access", &api_node_revoke},

	{"GET", "/metrics", "monitoring", &api_metrics},
	{"GET", "/v1/prometheus/targets", "monitoring", &api_prometheus_targets},

	{"GET", "/healthz", "server", &healthz},
	{"GET", "/readyz", "server", &readyz},
	{"GET", "/ca.pem", "server", &ca_certificate},
	{"GET", "/openapi.json", "server", &openapi},
	{"POST", "/v1/rpc", "server", &rpc_tunnel},

	{0},
};
