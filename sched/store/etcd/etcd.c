/* etcd's endpoints, authentication and errors. */
#include "sched/store/etcd/etcd.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/json_output.h"
#include "core/base/must.h"
#include "core/config/database_config.h"
#include "sched/store/etcd/request.h"
#include "sched/store/http_database/adapter.h"

#define LOGIN_TIMEOUT_MS 3000u
/* The least time that a member gets before the next one is tried: etcd's election timeout. */
#define MEMBER_TIMEOUT_MIN_MS 1000u
/* A JWT with an RSA-4096 signature has about 1,200 bytes. */
#define AUTH_TOKEN_MAX 8192u
/* The second header makes a member without a leader fail at once instead of timing out. */
#define HEADERS "Content-Type: application/json\nGrpc-Metadata-hasleader: true"

enum { FIELD_REVISION = PAGE_PATH_COUNT, FIELD_SUCCEEDED, FIELD_TOKEN, FIELD_MESSAGE, FIELD_COUNT };

struct etcd {
	struct adapter adapter;
	const struct config *config;
	struct url_builder prefix, url;
	bool logged_in;
	uint32_t login_failures; /* members that the current login has tried */
	char headers[sizeof(HEADERS) + AUTH_TOKEN_MAX + 32];
	uint32_t endpoint, endpoint_count;
	struct etcd_url endpoints[];
};

/* ---- errors ---- */

enum recovery { RECOVER_NONE, RECOVER_NEXT_MEMBER, RECOVER_LOGIN };

struct failure {
	enum database_status status;
	enum recovery recovery;
	char cause[FETCH_ERROR_MAX];
};

/* gRPC codes are ambiguous, so these texts are part of etcd's API; its own client matches them. */
static const struct {
	const char *text;
	enum database_status status;
	enum recovery recovery;
	const char *remedy;
} known_errors[] = {
	{"invalid auth token", DATABASE_CREDENTIALS, RECOVER_LOGIN, ""},
	{"revision of auth store is old", DATABASE_CREDENTIALS, RECOVER_LOGIN, ""},
	{"revision in header is old", DATABASE_CREDENTIALS, RECOVER_LOGIN, ""},
	{"user name is empty", DATABASE_CREDENTIALS, RECOVER_LOGIN,
	 "; set etcd_user and etcd_password"},
	{"authentication failed", DATABASE_CREDENTIALS, RECOVER_NONE,
	 "; check etcd_user and etcd_password"},
	{"permission denied", DATABASE_PERMISSION, RECOVER_NONE,
	 "; etcd_user needs readwrite on the prefix "},
	{"database space exceeded", DATABASE_NO_SPACE, RECOVER_NONE,
	 " (NOSPACE); compact and defragment etcd, then run `etcdctl alarm disarm`"},
	{"too many requests", DATABASE_THROTTLED, RECOVER_NONE, ""},
	{"request is too large", DATABASE_TOO_BIG, RECOVER_NONE,
	 "; raise etcd's --max-request-bytes to its default"},
	{"message larger than max", DATABASE_TOO_BIG, RECOVER_NONE,
	 "; raise etcd's --max-request-bytes to its default"},
	{"too many operations", DATABASE_TOO_BIG, RECOVER_NONE,
	 "; raise etcd's --max-txn-ops to its default"},
	{"revision has been compacted", DATABASE_CONFLICT, RECOVER_NONE, ""},
};

static bool has_message(const struct fetch_response *response, const char *text)
{
	const struct bytes message = fetch_response_find(response, FIELD_MESSAGE);

	return memmem(message.data, message.len, text, strlen(text)) != NULL;
}

/* Classify a failure, and return the text that follows its cause. */
static const char *find_remedy(const struct etcd *etcd, bool is_tls,
			       const struct fetch_response *response, struct failure *failure)
{
	const bool is_bare_400 = response->status == 400 && response->value_count == 0;

	for (size_t i = 0; i < sizeof(known_errors) / sizeof(known_errors[0]); i++) {
		if (!has_message(response, known_errors[i].text))
			continue;
		failure->status = known_errors[i].status;
		failure->recovery = known_errors[i].recovery;
		return known_errors[i].remedy;
	}
	if (!is_tls && (response->err == ERR_CLOSED || is_bare_400))
		return "; if etcd uses TLS, use https in etcd_hosts";
	if (is_bare_400 && etcd->config->etcd_cert_file[0]) {
		failure->status = DATABASE_CREDENTIALS;
		return "; with authentication enabled, etcd's gateway refuses a client certificate "
		       "that has a common name (CN)";
	}
	/* The gateway is a client of etcd itself, and presents the server's certificate. */
	if (is_tls && (has_message(response, "bad certificate") ||
		       has_message(response, "connection closed"))) {
		failure->status = DATABASE_TLS;
		return "; if etcd requires client certificates, its own --cert-file needs the "
		       "clientAuth usage and an issuer in --trusted-ca-file";
	}
	if (response->err == ERR_MALFORMED && response->status == 0)
		return "; if etcd has --listen-client-http-urls, put that port in etcd_hosts";
	if (response->status == 404 || response->status == 200)
		return "; check that this is the client port of etcd 3.4 or later, with "
		       "enable-grpc-gateway";
	return "";
}

static void set_subject(struct etcd *etcd)
{
	snprintf(etcd->adapter.subject, sizeof(etcd->adapter.subject), "etcd at %.100s",
		 etcd->endpoints[etcd->endpoint].s);
}

/* Describe a failed request, and move on from its member if another may do better. */
static struct failure record_failure(struct etcd *etcd, const struct fetch_response *response)
{
	struct failure failure = {.status = DATABASE_UNAVAILABLE, .recovery = RECOVER_NEXT_MEMBER};
	const struct bytes message = fetch_response_find(response, FIELD_MESSAGE);
	const bool is_tls = strncmp(etcd->endpoints[etcd->endpoint].s, "https:", 6) == 0;
	char cause[FETCH_ERROR_MAX];

	if (response->err != OK)
		failure.status = adapter_transport_error(response, cause);
	else if (message.len > 0)
		snprintf(cause, sizeof(cause), "%.*s", BYTES_ARG(message));
	else
		snprintf(cause, sizeof(cause), "unexpected response (HTTP %u)", response->status);
	const char *remedy = find_remedy(etcd, is_tls, response, &failure);
	snprintf(failure.cause, sizeof(failure.cause), "%.256s%s%.*s", cause, remedy,
		 failure.status == DATABASE_PERMISSION ? (int)etcd->prefix.text.len : 0,
		 (const char *)etcd->prefix.text.data);
	if (failure.recovery == RECOVER_NEXT_MEMBER)
		etcd->endpoint = (etcd->endpoint + 1) % etcd->endpoint_count;
	return failure;
}

/* ---- requests ---- */

static void address_request(struct etcd *etcd, const char *path, struct fetch_request *request)
{
	static const char *const fields[FIELD_COUNT] = {"kvs/[]", "kvs/[]/key",      "kvs/[]/value",
							"more",   "header/revision", "succeeded",
							"token",  "message"};

	set_subject(etcd);
	url_begin(&etcd->url, etcd->endpoints[etcd->endpoint].s);
	url_add(&etcd->url, path);
	request->url = url_end(&etcd->url);
	must(request->url != NULL);
	request->headers = etcd->logged_in ? etcd->headers : HEADERS;
	request->ca_file = etcd->config->etcd_ca_file;
	request->cert_file = etcd->config->etcd_cert_file;
	request->key_file = etcd->config->etcd_key_file;
	request->no_proxy = true;
	for (uint32_t i = 0; i < FIELD_COUNT; i++)
		fetch_request_add_path(request, fields[i]);
}

static void encode(struct adapter *adapter, const struct database_request *request,
		   struct adapter_call *call)
{
	call->action = etcd_request_encode(request, adapter->format.key_prefix, &call->body);
}

static void send_call(struct adapter *adapter, struct adapter_call *call,
		      struct fetch_request *request)
{
	struct etcd *etcd = (struct etcd *)adapter;

	/* Leave time for another member, in case this one hangs. */
	if (call->retries + 1 < etcd->endpoint_count &&
	    request->timeout_ms / 2 >= MEMBER_TIMEOUT_MIN_MS)
		request->timeout_ms /= 2;
	address_request(etcd, call->action, request);
	adapter_send(adapter, call, request);
}

static void handle_failure(struct etcd *etcd, struct adapter_call *call,
			   const struct fetch_response *response)
{
	const struct failure failure = record_failure(etcd, response);
	uint32_t retries_max = 0;

	if (failure.recovery == RECOVER_NEXT_MEMBER)
		retries_max = etcd->endpoint_count - 1;
	if (failure.recovery == RECOVER_LOGIN && etcd->config->etcd_user[0]) {
		retries_max = etcd->endpoint_count + 1;
		etcd->logged_in = false;
	}
	if (!adapter_retry(&etcd->adapter, call, retries_max, 0))
		adapter_fail(&etcd->adapter, call, failure.status, failure.cause);
}

/* The gateway omits fields that are false or empty. Only the header tells "no such key" or "the
 * comparison failed" from the answer of some other server. */
static void handle_response(struct adapter *adapter, struct adapter_call *call,
			    const struct fetch_response *response)
{
	struct etcd *etcd = (struct etcd *)adapter;

	if (response->err != OK || response->status != 200 ||
	    (!call->command && fetch_response_find(response, FIELD_REVISION).len == 0))
		handle_failure(etcd, call, response);
	else if (call->operation == DATABASE_SWAP &&
		 !bytes_equal(fetch_response_find(response, FIELD_SUCCEEDED), BYTES("true")))
		adapter_fail(adapter, call, DATABASE_CONFLICT, "the compared key has changed");
	else
		adapter_succeed(adapter, call, response);
}

/* ---- authentication ---- */

static void send_login(struct etcd *etcd)
{
	struct fetch_request request = fetch_request_make("POST", "", LOGIN_TIMEOUT_MS);
	struct url_builder body;

	url_init(&body);
	url_add_json(&body,
		     json_pack("{s:o, s:o}", "name", json_from_string(etcd->config->etcd_user),
			       "password", json_from_string(etcd->config->etcd_password)));
	request.body = buffer_bytes(&body.text);
	request.format = FETCH_JSON;
	address_request(etcd, "/v3/auth/authenticate", &request);
	adapter_send_login(&etcd->adapter, &request);
	url_fini(&body);
}

static bool authenticate(struct adapter *adapter)
{
	struct etcd *etcd = (struct etcd *)adapter;

	if (etcd->logged_in || !etcd->config->etcd_user[0])
		return true;
	if (adapter->login_token == 0) {
		etcd->login_failures = 0;
		send_login(etcd);
	}
	return false;
}

static bool is_valid_token(struct bytes token)
{
	for (size_t i = 0; i < token.len; i++)
		if (token.data[i] <= ' ' || token.data[i] > '~')
			return false;
	return token.len > 0 && token.len <= AUTH_TOKEN_MAX;
}

/* A user may be configured before authentication is enabled. Requests then carry no token until
 * etcd asks for one. */
static void handle_login(struct adapter *adapter, struct fetch_response *response)
{
	struct etcd *etcd = (struct etcd *)adapter;
	const struct bytes token = fetch_response_find(response, FIELD_TOKEN);

	if (response->status == 200 && is_valid_token(token)) {
		snprintf(etcd->headers, sizeof(etcd->headers), HEADERS "\nAuthorization: %.*s",
			 BYTES_ARG(token));
	} else if (has_message(response, "authentication is not enabled")) {
		snprintf(etcd->headers, sizeof(etcd->headers), HEADERS);
	} else {
		const struct failure failure = record_failure(etcd, response);

		if (failure.recovery == RECOVER_NEXT_MEMBER &&
		    ++etcd->login_failures < etcd->endpoint_count)
			send_login(etcd);
		else
			adapter_fail_queued(adapter, failure.status, failure.cause);
		return;
	}
	etcd->logged_in = true;
}

/* ---- lifecycle ---- */

static void etcd_close(struct adapter *adapter)
{
	struct etcd *etcd = (struct etcd *)adapter;

	url_fini(&etcd->prefix);
	url_fini(&etcd->url);
	free(etcd);
}

struct database *etcd_open(const struct config *config, const char *cluster_id, uint64_t seed)
{
	static const struct adapter_protocol protocol = {encode,    authenticate,    handle_login,
							 send_call, handle_response, etcd_close};
	const uint32_t count = config_item_count(config->etcd_hosts);
	struct bytes host;
	struct etcd *etcd = calloc(1, sizeof(*etcd) + count * sizeof(etcd->endpoints[0]));
	must(etcd != NULL && count > 0);
	for (const char *cursor = config->etcd_hosts; config_next_item(&cursor, &host);) {
		must_ok(config_etcd_url(config, host, &etcd->endpoints[etcd->endpoint_count++]));
	}
	adapter_init(&etcd->adapter, &protocol, "etcd", seed);
	etcd->config = config;
	set_subject(etcd);
	url_init(&etcd->url);
	url_init(&etcd->prefix);
	url_add_escaped(&etcd->prefix, "/witan/", bytes_str(cluster_id));
	url_add(&etcd->prefix, "/");
	must(!etcd->prefix.overflowed);
	etcd->adapter.format = (struct page_format){true, buffer_bytes(&etcd->prefix.text)};
	return &etcd->adapter.database;
}

struct bytes etcd_key_prefix(const struct database *database)
{
	return buffer_bytes(&((const struct etcd *)database)->prefix.text);
}
