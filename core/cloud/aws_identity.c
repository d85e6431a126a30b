/* The AWS credential chain: requests to IMDS, the container endpoints and STS. */
#include "core/cloud/aws_identity.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"

#define METADATA_TIMEOUT_MS  2000u
#define STS_TIMEOUT_MS       10000u
#define REFRESH_MARGIN_US    300000000ull /* refresh credentials this long before they expire */
#define DEFAULT_SESSION_NAME "witan"

/* ---- state ---- */

static bool is_safe_value(struct bytes text, size_t size)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.data[i] <= ' ' || text.data[i] > '~' || text.data[i] == '"' ||
		    text.data[i] == '\\')
			return false;
	return text.len > 0 && text.len < size;
}

bool aws_copy_checked(struct bytes from, char *to, size_t size)
{
	return is_safe_value(from, size) && bytes_to_string(from, to, size);
}

/* Store all of the credentials, or none if any part is invalid. Without a readable expiration they
 * are refreshed on every round. */
static bool set_credentials(struct aws_identity *a, struct bytes access_key_id,
			    struct bytes secret_access_key, struct bytes session_token,
			    struct bytes expiration)
{
	char text[64];

	if (!is_safe_value(access_key_id, sizeof(a->access_key_id)) ||
	    !is_safe_value(secret_access_key, sizeof(a->secret_access_key)) ||
	    (session_token.len > 0 && !is_safe_value(session_token, sizeof(a->session_token))))
		return false;
	(void)aws_copy_checked(access_key_id, a->access_key_id, sizeof(a->access_key_id));
	(void)aws_copy_checked(secret_access_key, a->secret_access_key,
			       sizeof(a->secret_access_key));
	a->session_token[0] = '\0';
	(void)aws_copy_checked(session_token, a->session_token, sizeof(a->session_token));
	if (!aws_copy_checked(expiration, text, sizeof(text)) ||
	    text_to_time(text, &a->expires_wall_us) != OK)
		a->expires_wall_us = 1;
	return true;
}

/* Accepts eu-central-1, but not the availability zone eu-central-1a. */
static bool is_region(const char *text)
{
	size_t len = strlen(text);

	return len > 0 && strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-") == len &&
	       text[len - 1] >= '0' && text[len - 1] <= '9';
}

void aws_identity_init(struct aws_identity *a, const struct aws_environment *config, bool uses_ecs)
{
	memset(a, 0, sizeof(*a));
	a->config = config;
	a->uses_ecs = uses_ecs;
	url_init(&a->url);
	url_init(&a->body);
	(void)snprintf(a->region, sizeof(a->region), "%s", config->region);
	(void)snprintf(a->cluster, sizeof(a->cluster), "%s", config->cluster);
	if (set_credentials(a, bytes_str(config->access_key_id),
			    bytes_str(config->secret_access_key), bytes_str(config->session_token),
			    BYTES("")))
		a->expires_wall_us = UINT64_MAX;
}

void aws_identity_fini(struct aws_identity *a)
{
	url_fini(&a->url);
	url_fini(&a->body);
}

bool aws_identity_is_usable(const struct aws_identity *a, uint64_t wall_us)
{
	return is_region(a->region) && a->expires_wall_us > wall_us;
}

void aws_identity_begin_round(struct aws_identity *a)
{
	a->refreshed = false;
	a->is_session_name_refused = false;
	a->imds_token[0] = '\0';
}

void aws_identity_invalidate(struct aws_identity *a)
{
	if (!a->config->access_key_id[0])
		a->expires_wall_us = 0;
}

struct aws_principal aws_identity_principal(const struct aws_identity *a)
{
	const struct aws_environment *config = a->config;
	struct aws_principal principal = {"the access key from the environment"};

	if (config->access_key_id[0])
		return principal;
	if (config->role_arn[0] && config->web_identity_token_file[0])
		(void)snprintf(principal.text, sizeof(principal.text), "%s", config->role_arn);
	else if (config->container_relative_uri[0] || config->container_full_uri[0])
		(void)snprintf(principal.text, sizeof(principal.text), "the container's role");
	else
		(void)snprintf(principal.text, sizeof(principal.text), "role %s", a->role);
	return principal;
}

const char *aws_identity_trust_advice(const struct aws_identity *a,
				      const struct fetch_response *response)
{
	if (!a->config->ca_bundle[0] || !response->tls_failed)
		return "";
	if (response->err == ERR_IO)
		return "make AWS_CA_BUNDLE a readable PEM file, or unset it to trust the system's "
		       "CAs: ";
	if (response->err == ERR_AUTH)
		return "add the server's CA to AWS_CA_BUNDLE, or unset it to trust the system's "
		       "CAs: ";
	return "";
}

static bool has_session_name(const struct aws_environment *config)
{
	return config->role_session_name[0] &&
	       strcmp(config->role_session_name, DEFAULT_SESSION_NAME) != 0;
}

const char *aws_identity_session_advice(const struct aws_identity *a)
{
	if (!a->has_named_session)
		return "";
	return " (unset AWS_ROLE_SESSION_NAME if only the session " DEFAULT_SESSION_NAME " has it)";
}

static bool requests_named_session(const struct aws_identity *a)
{
	return a->step == AWS_WEB_IDENTITY && has_session_name(a->config) &&
	       !a->is_session_name_refused;
}

static const char *const api_names[AWS_API_COUNT] = {"ec2", "ecs", "sts", "dynamodb"};

static void add_regional_endpoint(const struct aws_identity *a, enum aws_api api,
				  struct url_builder *out)
{
	static const struct {
		const char *prefix, *domain, *dual_stack_domain;
	} partitions[] = {
		{"cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"},
		{"eusc-", "amazonaws.eu", "api.amazonwebservices.eu"},
		{"us-iso-", "c2s.ic.gov", "api.aws.ic.gov"},
		{"us-isob-", "sc2s.sgov.gov", "api.aws.scloud"},
		{"us-isof-", "csp.hci.ic.gov", "api.aws.hci.ic.gov"},
		{"eu-isoe-", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk"},
		{"", "amazonaws.com", "api.aws"},
	};
	const bool dual_stack = a->config->use_dual_stack;
	/* In GovCloud, the standard EC2, STS and DynamoDB hosts are the FIPS ones. */
	const bool already_fips =
		strncmp(a->region, "us-gov-", 7) == 0 && api != AWS_API_ECS && !dual_stack;
	size_t i = 0;

	while (!text_has_prefix(a->region, partitions[i].prefix))
		i++;
	url_add(out, "https://");
	url_add(out, api_names[api]);
	url_add(out, a->config->use_fips && !already_fips ? "-fips." : ".");
	url_add(out, a->region);
	url_add(out, ".");
	url_add(out, dual_stack ? partitions[i].dual_stack_domain : partitions[i].domain);
	url_add(out, "/");
}

/* Such as "https://ec2.eu-central-1.amazonaws.com/". NULL if it is too long. */
static const char *endpoint_url(const struct aws_identity *a, enum aws_api api,
				struct url_builder *out)
{
	const char *custom = a->config->endpoints[api];

	url_begin(out, custom);
	if (!custom[0])
		add_regional_endpoint(a, api, out);
	else if (custom[strlen(custom) - 1] != '/')
		url_add(out, "/");
	return url_end(out);
}

bool aws_identity_sign(struct aws_identity *a, enum aws_api api, const char *headers,
		       struct fetch_request *request)
{
	snprintf(a->sigv4, sizeof(a->sigv4), "aws:amz:%s:%s", a->region, api_names[api]);
	url_begin(&a->body, headers);
	if (a->session_token[0])
		url_add(&a->body, "\nX-Amz-Security-Token: ");
	url_add(&a->body, a->session_token);
	request->headers = url_end(&a->body);
	request->url = endpoint_url(a, api, &a->url);
	request->ca_file = a->config->ca_bundle;
	request->sigv4 = a->sigv4;
	request->access_key = a->access_key_id;
	request->secret_key = a->secret_access_key;
	return request->url && request->headers;
}

/* ---- requests ---- */

__attribute__((format(printf, 2, 3))) static void fail(const struct aws_caller *caller,
						       const char *format, ...)
{
	char message[FETCH_ERROR_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(message, sizeof(message), format, args);
	va_end(args);
	caller->fail(caller->context, message);
}

static void fail_response(const struct aws_caller *caller, const char *subject,
			  const struct fetch_response *response)
{
	const struct bytes error =
		response->error.len > 0 ? response->error : bytes_str(err_text(response->err));

	if (response->err == OK)
		fail(caller, "%s: HTTP %u", subject, response->status);
	else
		fail(caller, "%s: %.*s", subject, BYTES_ARG(error));
}

/* Send a request to a->url, bypassing proxies and the API rate limit. */
static void send_metadata_request(struct aws_identity *a, const struct aws_caller *caller,
				  struct fetch_request *request)
{
	request->no_proxy = true;
	request->url = url_end(&a->url);
	if (request->url && request->headers)
		caller->send(caller->context, request);
	else
		fail(caller, "a URI or token in the AWS container environment variables is too "
			     "long");
}

static void request_task_metadata(struct aws_identity *a, const struct aws_caller *caller)
{
	struct fetch_request request = fetch_request_make("GET", "", METADATA_TIMEOUT_MS);

	url_begin(&a->url, a->config->task_metadata_uri);
	url_add(&a->url, "/task");
	request.format = FETCH_JSON;
	fetch_request_add_path(&request, "TaskARN");
	fetch_request_add_path(&request, "Cluster");
	send_metadata_request(a, caller, &request);
}

/* The paths of a JSON credentials document, in FIELD_* order. */
static void add_credential_paths(struct fetch_request *request)
{
	request->format = FETCH_JSON;
	fetch_request_add_path(request, "AccessKeyId");
	fetch_request_add_path(request, "SecretAccessKey");
	fetch_request_add_path(request, "Token");
	fetch_request_add_path(request, "Expiration");
	fetch_request_add_path(request, "Code");
	fetch_request_add_path(request, "Message");
}

static void request_imds(struct aws_identity *a, const struct aws_caller *caller)
{
	struct fetch_request request = fetch_request_make("GET", "", METADATA_TIMEOUT_MS);
	char headers[AWS_NAME_MAX + 64];

	if (a->config->metadata_disabled) {
		fail(caller, "no %s, and AWS_EC2_METADATA_DISABLED is true; unset it, or set %s",
		     a->region[0] ? "credentials" : "region",
		     a->region[0] ? "AWS_ACCESS_KEY_ID" : "aws_region");
		return;
	}
	(void)snprintf(headers, sizeof(headers), "X-aws-ec2-metadata-token: %s", a->imds_token);
	request.headers = headers;
	url_begin(&a->url, a->config->metadata_url);
	if (a->step == AWS_IMDS_TOKEN) {
		request.method = "PUT";
		request.headers = "X-aws-ec2-metadata-token-ttl-seconds: 60";
		url_add(&a->url, "/latest/api/token");
	} else if (a->step == AWS_IMDS_REGION) {
		url_add(&a->url, "/latest/meta-data/placement/region");
	} else {
		url_add_escaped(&a->url, "/latest/meta-data/iam/security-credentials/",
				bytes_str(a->role));
	}
	if (a->step == AWS_IMDS_CREDENTIALS)
		add_credential_paths(&request);
	else
		fetch_request_add_path(&request, "line");
	send_metadata_request(a, caller, &request);
}

/* Allow plain HTTP only to loopback and the ECS and EKS credential endpoints, so that the
 * container's authorization token cannot leak. */
static bool is_trusted_credentials_url(const char *url)
{
	static const char *const allowed_hosts[] = {"169.254.170.2", "169.254.170.23",
						    "fd00:ec2::23"};
	char host[ADDR_TEXT_LEN] = "";
	struct addr addr, allowed;

	if (strncmp(url, "https://", 8) == 0)
		return true;
	if (strncmp(url, "http://", 7) != 0)
		return false;
	url += 7;
	if (memchr(url, '@', strcspn(url, "/?#")))
		return false;
	url += *url == '[';
	size_t len = strcspn(url, url[-1] == '[' ? "]/?#" : ":/?#");
	if (len >= sizeof(host))
		return false;
	memcpy(host, url, len);
	if (strcmp(host, "localhost") == 0)
		return true;
	if (addr_parse(host, 0, &addr) != OK)
		return false;
	for (size_t i = 0; i < sizeof(allowed_hosts) / sizeof(allowed_hosts[0]); i++)
		if (addr_parse(allowed_hosts[i], 0, &allowed) == OK && addr_ip_equal(addr, allowed))
			return true;
	return addr_is_loopback(addr);
}

static void request_container_credentials(struct aws_identity *a, const struct aws_caller *caller)
{
	const struct aws_environment *config = a->config;
	struct fetch_request request = fetch_request_make("GET", "", METADATA_TIMEOUT_MS);

	url_begin(&a->url, config->container_relative_uri[0] ? ECS_CREDENTIALS_HOST
							     : config->container_full_uri);
	url_add(&a->url, config->container_relative_uri);
	request.url = url_end(&a->url);
	if (!request.url || !is_trusted_credentials_url(request.url)) {
		fail(caller,
		     "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, a loopback "
		     "address, or the ECS or EKS credentials endpoint: %.128s",
		     config->container_full_uri);
		return;
	}
	url_begin(&a->body, "Authorization: ");
	url_add(&a->body, config->container_token);
	if (config->container_token_file[0]) {
		request.headers = "Authorization: ";
		request.file = config->container_token_file;
		request.file_use = FETCH_FILE_IN_HEADER;
	} else if (config->container_token[0]) {
		request.headers = url_end(&a->body);
	}
	add_credential_paths(&request);
	send_metadata_request(a, caller, &request);
}

/* Exchange the Kubernetes service account token for credentials of a role that trusts it. */
static void assume_role_with_web_identity(struct aws_identity *a, const struct aws_caller *caller)
{
#define CREDENTIALS "AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials/"
	struct fetch_request request = fetch_request_make("POST", "", STS_TIMEOUT_MS);
	const char *session =
		requests_named_session(a) ? a->config->role_session_name : DEFAULT_SESSION_NAME;

	url_begin(&a->body, "Action=AssumeRoleWithWebIdentity&Version=2011-06-15");
	url_add_escaped(&a->body, "&RoleSessionName=", bytes_str(session));
	url_add_escaped(&a->body, "&RoleArn=", bytes_str(a->config->role_arn));
	url_add(&a->body, "&WebIdentityToken=");
	request.url = endpoint_url(a, AWS_API_STS, &a->url);
	if (!request.url || a->body.overflowed) {
		fail(caller,
		     "AWS_ROLE_ARN, AWS_ROLE_SESSION_NAME or the STS endpoint URL is too long");
		return;
	}
	request.headers = "Content-Type: application/x-www-form-urlencoded";
	request.body = buffer_bytes(&a->body.text);
	request.ca_file = a->config->ca_bundle;
	request.file = a->config->web_identity_token_file;
	request.file_use = FETCH_FILE_IN_BODY;
	request.format = FETCH_XML;
	fetch_request_add_path(&request, CREDENTIALS "AccessKeyId");
	fetch_request_add_path(&request, CREDENTIALS "SecretAccessKey");
	fetch_request_add_path(&request, CREDENTIALS "SessionToken");
	fetch_request_add_path(&request, CREDENTIALS "Expiration");
	fetch_request_add_path(&request, "ErrorResponse/Error/Code");
	fetch_request_add_path(&request, "ErrorResponse/Error/Message");
	caller->send(caller->context, &request);
#undef CREDENTIALS
}

/* Choose the request for the first value that is still missing. */
static enum aws_identity_step next_step(const struct aws_identity *a, uint64_t wall_us)
{
	const struct aws_environment *config = a->config;

	if (config->task_metadata_uri[0] && !a->has_task_metadata &&
	    (!a->region[0] || (a->uses_ecs && !a->cluster[0])))
		return AWS_TASK_METADATA;
	if (!a->region[0])
		return a->imds_token[0] ? AWS_IMDS_REGION : AWS_IMDS_TOKEN;
	if (a->refreshed || wall_us + REFRESH_MARGIN_US < a->expires_wall_us)
		return AWS_READY;
	if (config->role_arn[0] && config->web_identity_token_file[0])
		return AWS_WEB_IDENTITY;
	if (config->container_relative_uri[0] || config->container_full_uri[0])
		return AWS_CONTAINER_CREDENTIALS;
	if (!a->imds_token[0])
		return AWS_IMDS_TOKEN;
	return a->role[0] ? AWS_IMDS_CREDENTIALS : AWS_IMDS_ROLE;
}

bool aws_identity_resolve(struct aws_identity *a, const struct aws_caller *caller)
{
	if (a->config->access_key_id[0] && a->expires_wall_us == 0) {
		fail(caller, "invalid credentials in the environment; check AWS_ACCESS_KEY_ID, "
			     "AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN");
		return false;
	}
	if (a->region[0] && !is_region(a->region)) {
		fail(caller,
		     "invalid region \"%s\"; set aws_region to a name such as "
		     "eu-central-1",
		     a->region);
		return false;
	}
	a->step = next_step(a, caller->wall_us);
	switch (a->step) {
	case AWS_READY:
		return true;
	case AWS_TASK_METADATA:
		request_task_metadata(a, caller);
		break;
	case AWS_IMDS_TOKEN:
	case AWS_IMDS_REGION:
	case AWS_IMDS_ROLE:
	case AWS_IMDS_CREDENTIALS:
		request_imds(a, caller);
		break;
	case AWS_CONTAINER_CREDENTIALS:
		request_container_credentials(a, caller);
		break;
	case AWS_WEB_IDENTITY:
		assume_role_with_web_identity(a, caller);
		break;
	}
	return false;
}

/* ---- responses ---- */

/* Path indexes of a credentials response. The other steps use only the first one or two. */
enum {
	FIELD_ACCESS_KEY_ID,
	FIELD_SECRET_ACCESS_KEY,
	FIELD_SESSION_TOKEN,
	FIELD_EXPIRATION,
	FIELD_CODE,
	FIELD_MESSAGE,
	FIELD_COUNT,
};

/* The region is the fourth field of arn:aws:ecs:eu-central-1:123456789012:task/… */
static void set_region_from_arn(struct aws_identity *a, struct bytes arn)
{
	for (int i = 0; i < 3; i++)
		(void)bytes_split(arn, ':', &arn);
	if (memchr(arn.data, ':', arn.len))
		(void)aws_copy_checked(bytes_split(arn, ':', &arn), a->region, sizeof(a->region));
}

/* Store the result of the current step. Returns false if it is invalid. */
static bool apply_response(struct aws_identity *a, const struct bytes *values)
{
	switch (a->step) {
	case AWS_READY:
		return false;
	case AWS_TASK_METADATA:
		a->has_task_metadata = true;
		if (!a->region[0])
			set_region_from_arn(a, values[0]);
		if (!a->cluster[0])
			(void)aws_copy_checked(values[1], a->cluster, sizeof(a->cluster));
		break;
	case AWS_IMDS_TOKEN:
		a->role[0] = '\0'; /* the instance's role may have changed */
		return aws_copy_checked(values[0], a->imds_token, sizeof(a->imds_token));
	case AWS_IMDS_REGION:
		(void)aws_copy_checked(values[0], a->region, sizeof(a->region));
		break;
	case AWS_IMDS_ROLE:
		return aws_copy_checked(values[0], a->role, sizeof(a->role));
	case AWS_IMDS_CREDENTIALS:
	case AWS_CONTAINER_CREDENTIALS:
	case AWS_WEB_IDENTITY:
		a->refreshed = set_credentials(
			a, values[FIELD_ACCESS_KEY_ID], values[FIELD_SECRET_ACCESS_KEY],
			values[FIELD_SESSION_TOKEN], values[FIELD_EXPIRATION]);
		if (a->refreshed)
			a->has_named_session = requests_named_session(a);
		return a->refreshed;
	}
	if (is_region(a->region))
		return true;
	a->region[0] = '\0';
	return false;
}

static void handle_imds_error(const struct aws_identity *a, const struct aws_caller *caller,
			      const struct fetch_response *response)
{
	static const char source[] = "the instance metadata service";

	if (response->err != OK && a->config->task_metadata_uri[0])
		fail(caller, "the task has no role: give it a task role");
	else if (response->err == ERR_TIMEOUT)
		fail(caller,
		     "%s timed out: in a container raise the instance's metadata hop "
		     "limit to 2; outside EC2 set aws_region and AWS_ACCESS_KEY_ID",
		     source);
	else if (response->err != OK)
		fail(caller, "%s: %.*s; outside EC2 set aws_region and AWS_ACCESS_KEY_ID", source,
		     BYTES_ARG(response->error));
	else if (response->status == 403)
		fail(caller, "%s is disabled: enable it, or set aws_region and AWS_ACCESS_KEY_ID",
		     source);
	else if (a->step == AWS_IMDS_TOKEN && (response->status == 404 || response->status == 405))
		fail(caller,
		     "%s does not support IMDSv2 (HTTP %u); set aws_region and "
		     "AWS_ACCESS_KEY_ID",
		     source, response->status);
	else if (a->step == AWS_IMDS_ROLE && response->status == 404)
		fail(caller,
		     "the instance has no role: attach one with the permission "
		     "%s, or set AWS_ACCESS_KEY_ID",
		     caller->permission);
	else
		fail_response(caller, source, response);
}

static void handle_error(const struct aws_identity *a, const struct aws_caller *caller,
			 const struct fetch_response *response, const struct bytes *values)
{
	char principal[AWS_NAME_MAX + 64];

	(void)snprintf(principal, sizeof(principal), "cannot get credentials for %s",
		       aws_identity_principal(a).text);
	if (a->step == AWS_TASK_METADATA)
		fail_response(caller, "cannot read the ECS task metadata", response);
	else if (a->step < AWS_IMDS_CREDENTIALS)
		handle_imds_error(a, caller, response);
	else if (response->err == OK && response->status == 200 &&
		 (values[FIELD_CODE].len == 0 || bytes_equal(values[FIELD_CODE], BYTES("Success"))))
		fail(caller, "%s: the response has missing or invalid fields", principal);
	else if (a->step == AWS_WEB_IDENTITY && response->tls_failed)
		fail(caller, "%s: %s%.*s", principal, aws_identity_trust_advice(a, response),
		     BYTES_ARG(response->error));
	else if (response->err != OK || values[FIELD_CODE].len == 0)
		fail_response(caller, principal, response);
	else
		fail(caller, "%s: %.*s: %.*s%s", principal, BYTES_ARG(values[FIELD_CODE]),
		     BYTES_ARG(values[FIELD_MESSAGE]),
		     a->step == AWS_WEB_IDENTITY ? " (does its trust policy name this "
						   "service account?)"
						 : "");
}

/* STS does not say whether the name is at fault. The trust policy decides on the default name too. */
static bool may_refuse_session_name(const struct aws_identity *a, struct bytes code)
{
	return requests_named_session(a) && (bytes_equal(code, BYTES("AccessDenied")) ||
					     bytes_equal(code, BYTES("ValidationError")));
}

static void warn_of_session_name(struct aws_identity *a, const struct aws_caller *caller)
{
	if (!a->is_session_name_refused || a->has_warned_of_session_name)
		return;
	a->has_warned_of_session_name = true;
	caller->warn(caller->context,
		     "STS refused the name in AWS_ROLE_SESSION_NAME, so the session is "
		     "named " DEFAULT_SESSION_NAME "; unset the variable, or use a valid name that "
		     "the role's trust policy allows");
}

bool aws_identity_handle_response(struct aws_identity *a, const struct aws_caller *caller,
				  struct fetch_response *response)
{
	struct bytes values[FIELD_COUNT] = {{0}};
	struct fetch_value value;

	must(a->step != AWS_READY);
	while (fetch_response_next(response, &value))
		if (value.path_index < FIELD_COUNT)
			values[value.path_index] = value.text;
	if (response->err == OK && response->status == 200 && apply_response(a, values)) {
		warn_of_session_name(a, caller);
		return true;
	}
	if (may_refuse_session_name(a, values[FIELD_CODE])) {
		a->is_session_name_refused = true;
		return true;
	}
	/* The refresh failed, but the old credentials have not expired yet. */
	if (aws_identity_is_usable(a, caller->wall_us)) {
		a->refreshed = true;
		return true;
	}
	handle_error(a, caller, response, values);
	return false;
}
