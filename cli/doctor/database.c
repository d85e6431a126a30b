/* Doctor's checks of an external store's database. They connect directly, and need no node. */
#include <stdio.h>
#include <stdlib.h>

#include "cli/doctor/internal.h"
#include "cli/setup/database_setup.h"
#include "cli/setup/dynamodb_table.h"
#include "core/base/json_output.h"
#include "core/base/must.h"
#include "core/config/database_config.h"
#include "sched/store/etcd/etcd.h"

/* An etcd that gets this far without a compaction is unlikely to have one scheduled. */
#define UNCOMPACTED_REVISIONS_MAX 100000
#define UNCOMPACTED_USAGE_MAX     0.25
#define QUOTA_USAGE_MAX           0.8
#define COMPACTION_FIX            "start etcd with --auto-compaction-retention=5m"

static void report_failure(struct doctor *d, const struct database_result *result)
{
	static const char network_fix[] =
		"check that the database runs, its address and the firewall";
	static const struct {
		const char *check, *fix;
	} kinds[DATABASE_UNAVAILABLE + 1] = {
		[DATABASE_NETWORK] = {"database network", network_fix},
		[DATABASE_TIMEOUT] = {"database network", network_fix},
		[DATABASE_TLS] = {"database TLS",
				  "check the CA, the host name and the client certificate"},
		[DATABASE_CREDENTIALS] = {"database credentials",
					  "give the node and doctor the same valid credentials"},
		[DATABASE_PERMISSION] = {"database permission", "grant it in etcd or IAM"},
		[DATABASE_NO_TABLE] = {"database table", "witan store init"},
		[DATABASE_THROTTLED] = {"database capacity", "raise the database's capacity"},
		[DATABASE_NO_SPACE] = {"database space", ""},
		[DATABASE_TOO_BIG] = {"database limits", ""},
	};
	const char *check = kinds[result->status].check;

	finding_failed(&d->findings, check ? check : "database",
		       check ? kinds[result->status].fix : "", "%s", result->message);
}

/* Returns true if the database answers reads. */
static bool check_access(struct doctor *d, struct database_client *client)
{
	const char *name = database_client_database(client)->name;
	const struct database_result probe = database_setup_probe(client);

	if (probe.status != DATABASE_OK) {
		report_failure(d, &probe);
		return probe.status == DATABASE_NO_SPACE || probe.status == DATABASE_TOO_BIG;
	}
	const char *problem = keyring_has_store_key(&d->ring)
				      ? database_setup_state_problem(&probe, &d->ring)
				      : NULL;

	if (problem)
		finding_failed(&d->findings, "database", "", "the state of cluster %s in %s %s",
			       d->ring.cluster, name, problem);
	else
		finding_ok(&d->findings, "database", "%s, readable and writable%s", name,
			   probe.record_count ? "" : "; no state of this cluster yet");
	return true;
}

static void check_table(struct doctor *d, struct database_client *client)
{
	const struct dynamodb_table table = dynamodb_table_describe(client, d->config);

	if (table.result.status != DATABASE_OK)
		finding_skipped(&d->findings, "database table", "%s", table.result.message);
	else if (table.problem)
		finding_failed(&d->findings, "database table",
			       "use a table that `witan store init` created", "%s %s",
			       d->config->dynamodb_table, table.problem);
	else
		finding_ok(&d->findings, "database table", "%s", d->config->dynamodb_table);
}

/* --- etcd --- */

enum { HEADER_CLUSTER, HEADER_REVISION };

/* Metrics use exponents. Returns 0 for anything that is not a number. */
static double parse_number(struct bytes value)
{
	char text[40];

	snprintf(text, sizeof(text), "%.*s", BYTES_ARG(value));
	return strtod(text, NULL);
}

/* Read at `revision`, or at the latest if it is 0. Unlike the maintenance API, this needs no role
 * beyond our own. */
static struct database_result read_header(struct database_client *client, uint64_t revision)
{
	struct adapter_command command = {.action = "/v3/kv/range",
					  .paths = {"header/cluster_id", "header/revision"}};
	const struct bytes key = etcd_key_prefix(database_client_database(client));
	struct url_builder body;

	url_init(&body);
	url_add_json(&body, json_pack("{s:o, s:o}", "key", json_encode_base64(key), "revision",
				      json_from_u64(revision)));
	command.body = url_end(&body);
	const struct database_result result = database_client_command(client, &command);

	url_fini(&body);
	return result;
}

/* `config` names one member. `first_cluster` is the etcd cluster id of those before it, or "". */
static void check_member(struct doctor *d, const struct config *config, char first_cluster[32])
{
	struct database_client *client = database_client_open(config, d->ring.cluster);
	const struct database_result result = read_header(client, 0);
	const struct bytes cluster = result.records[HEADER_CLUSTER].value;

	if (result.status != DATABASE_OK) {
		report_failure(d, &result);
	} else if (first_cluster[0] && !bytes_equal(cluster, bytes_str(first_cluster))) {
		finding_failed(&d->findings, "etcd member",
			       "list only members of one etcd cluster in etcd_hosts",
			       "%s belongs to another etcd cluster", config->etcd_hosts);
	} else {
		snprintf(first_cluster, 32, "%.*s", BYTES_ARG(cluster));
		finding_ok(&d->findings, "etcd member", "%s", config->etcd_hosts);
	}
	database_client_close(client);
}

static void check_members(struct doctor *d)
{
	struct config *single = must_malloc(sizeof(*single));
	char first_cluster[32] = "";
	struct bytes host;

	*single = *d->config;
	for (const char *cursor = d->config->etcd_hosts; config_next_item(&cursor, &host);) {
		snprintf(single->etcd_hosts, sizeof(single->etcd_hosts), "%.*s", BYTES_ARG(host));
		check_member(d, single, first_cluster);
	}
	free(single);
}

/* Returns the used share of the quota, or 0 if it is unknown. */
static double check_quota(struct doctor *d, struct database_client *client)
{
	static const struct adapter_command command = {
		.action = "/metrics",
		.paths = {"etcd_mvcc_db_total_size_in_bytes ", "etcd_server_quota_backend_bytes "}};
	const struct database_result result = database_client_command(client, &command);

	if (result.status != DATABASE_OK || parse_number(result.records[1].value) <= 0) {
		finding_skipped(&d->findings, "etcd quota", "etcd reports none at /metrics");
		return 0;
	}
	const double used_mib = parse_number(result.records[0].value) / (1 << 20);
	const double quota_mib = parse_number(result.records[1].value) / (1 << 20);

	if (used_mib > QUOTA_USAGE_MAX * quota_mib)
		finding_failed(&d->findings, "etcd quota",
			       "compact and defragment etcd, or raise its --quota-backend-bytes",
			       "%.0f of %.0f MiB used", used_mib, quota_mib);
	else
		finding_ok(&d->findings, "etcd quota", "%.0f of %.0f MiB used", used_mib,
			   quota_mib);
	return used_mib / quota_mib;
}

/* etcd does not report its compaction settings, so test whether its first revision still exists. */
static void check_compaction(struct doctor *d, struct database_client *client, double quota_usage)
{
	const struct database_result result = read_header(client, 1);

	if (result.status == DATABASE_CONFLICT)
		finding_ok(&d->findings, "etcd compaction", "old revisions have been compacted");
	else if (result.status != DATABASE_OK)
		finding_skipped(&d->findings, "etcd compaction", "%s", result.message);
	else if (parse_number(result.records[HEADER_REVISION].value) > UNCOMPACTED_REVISIONS_MAX ||
		 quota_usage > UNCOMPACTED_USAGE_MAX)
		finding_failed(&d->findings, "etcd compaction", COMPACTION_FIX,
			       "etcd has never been compacted, and will fill its quota");
	else
		finding_skipped(&d->findings, "etcd compaction",
				"none yet; unless it is already configured, " COMPACTION_FIX);
}

static void check_etcd(struct doctor *d, struct database_client *client)
{
	const bool readable = check_access(d, client);

	if (readable)
		check_compaction(d, client, check_quota(d, client));
	if (strchr(d->config->etcd_hosts, ','))
		check_members(d);
}

void doctor_check_database(struct doctor *d)
{
	if (!config_uses_database(d->config))
		return;
	if (!d->has_ring) {
		finding_skipped(&d->findings, "database", "needs a cluster key");
		return;
	}
	struct database_client *client = database_client_open(d->config, d->ring.cluster);

	if (d->config->store == CONFIG_STORE_ETCD)
		check_etcd(d, client);
	else if (check_access(d, client))
		check_table(d, client);
	database_client_close(client);
}
