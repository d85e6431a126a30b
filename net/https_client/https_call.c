/* libcurl options and error messages for the HTTPS client. */
#include "net/https_client/https_call.h"

#include <jansson.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "net/https_client/system_ca.h"

/* Below the idle timeouts of witan-http and of load balancers, so that a request does not race
 * with the closing of its connection. */
#define CONNECTION_IDLE_MAX_S 4L

#define PROXY_ADVICE          "; check https_proxy and no_proxy"
#define HAS_PREREQFUNCTION    CURL_AT_LEAST_VERSION(7, 80, 0)

static size_t on_body(const char *data, size_t size, size_t count, void *context)
{
	struct https_call *t = context;

	return buffer_append(&t->body, bytes_of(data, size * count)) == OK ? size * count : 0;
}

static bool is_named(struct bytes name, const char *expected)
{
	return name.len == strlen(expected) &&
	       strncasecmp((const char *)name.data, expected, name.len) == 0;
}

static size_t on_header(const char *data, size_t size, size_t count, void *context)
{
	struct https_call *t = context;
	struct bytes value;
	const struct bytes name = bytes_split(bytes_of(data, size * count), ':', &value);

	if (is_named(name, "Witan-Version"))
		t->names_version = true;
	if (t->schedulers && is_named(name, "Witan-Schedulers") && value.len < LEARNED_LIST_SIZE)
		(void)bytes_to_string(value, t->schedulers, LEARNED_LIST_SIZE);
	return size * count;
}

#if HAS_PREREQFUNCTION
/* libcurl silently repeats even a POST when a reused connection closes without a response. */
static int on_connected(void *context, const char *ip, const char *local_ip, int port,
			int local_port)
{
	struct https_call *t = context;

	(void)ip, (void)local_ip, (void)port, (void)local_port;
	if (t->sent && !t->repeatable)
		return CURL_PREREQFUNC_ABORT;
	t->sent = true;
	return CURL_PREREQFUNC_OK;
}
#endif

/* Before 8.7, only libcurl's trace says whether it chose a proxy. Its rules for no_proxy vary. */
static int on_trace(const CURL *easy, curl_infotype type, const char *data, size_t size,
		    void *context)
{
	static const char prefix[] = "Uses proxy env variable ";
	const size_t length = sizeof(prefix) - 1;
	struct https_call *t = context;

	(void)easy;
	if (type == CURLINFO_TEXT && size > length + 3 && !memcmp(data, prefix, length) &&
	    strncasecmp(data + length, "no_", 3) != 0)
		t->proxied = true;
	return 0;
}

static bool is_loopback(const char *address)
{
	return !strncmp(address, "127.0.0.1:", 10) || !strncmp(address, "localhost:", 10) ||
	       !strncmp(address, "[::1]:", 6);
}

/* For NAME@IP:PORT, the name is what the certificate must have, and is never resolved. */
static void set_destination(struct https_call *t, const char *path)
{
	const char *at = strchr(t->address, '@');
	const char *destination = at ? at + 1 : t->address;
	char text[LEARNED_ADDRESS_SIZE + 32];

	if (at) {
		snprintf(text, sizeof(text), "::%s", destination);
		t->connect_to = curl_slist_append(NULL, text);
		must(t->connect_to);
		curl_easy_setopt(t->easy, CURLOPT_CONNECT_TO, t->connect_to);
		snprintf(text, sizeof(text), "https://%.*s%s%s", (int)(at - t->address), t->address,
			 strrchr(destination, ':'), path);
	} else {
		snprintf(text, sizeof(text), "https://%s%s", destination, path);
	}
	curl_easy_setopt(t->easy, CURLOPT_URL, text);
	if (is_loopback(destination))
		curl_easy_setopt(t->easy, CURLOPT_PROXY, "");
}

void https_call_open(struct https_call *t, CURLM *multi, const struct endpoint *endpoint,
		     const char *path, size_t body_max)
{
	const curl_version_info_data *libcurl = curl_version_info(CURLVERSION_NOW);
	CURL *easy = curl_easy_init();

	must(easy);
	*t = (struct https_call){
		.multi = multi, .easy = easy, .address = endpoint->address, .repeatable = true};
	buffer_init(&t->body, body_max);
	set_destination(t, path);
	curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	if (endpoint->ca_file) {
		curl_easy_setopt(easy, CURLOPT_CAINFO, endpoint->ca_file);
		curl_easy_setopt(easy, CURLOPT_CAPATH, NULL); /* trust only that file */
		curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, endpoint->pinned ? 0L : 2L);
	} else if (!libcurl->cainfo && !libcurl->capath && access(system_ca_file(), F_OK) == 0) {
		curl_easy_setopt(easy, CURLOPT_CAINFO, system_ca_file());
	}
	curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
#if CURL_AT_LEAST_VERSION(7, 87, 0)
	curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L); /* do not wait for a slow DNS thread */
#endif
	curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN, CONNECTION_IDLE_MAX_S);
	curl_easy_setopt(easy, CURLOPT_USERAGENT, "witan/" WITAN_VERSION);
	curl_easy_setopt(easy, CURLOPT_PRIVATE, t);
	curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, t->detail);
	curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
	curl_easy_setopt(easy, CURLOPT_WRITEDATA, t);
	curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_header);
	curl_easy_setopt(easy, CURLOPT_HEADERDATA, t);
	curl_easy_setopt(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS,
			 1L); /* a proxy's are not verified */
	curl_easy_setopt(easy, CURLOPT_DEBUGFUNCTION, on_trace);
	curl_easy_setopt(easy, CURLOPT_DEBUGDATA, t);
	curl_easy_setopt(easy, CURLOPT_VERBOSE, 1L);
#if HAS_PREREQFUNCTION
	curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_connected);
	curl_easy_setopt(easy, CURLOPT_PREREQDATA, t);
#endif
	CURLMcode added = curl_multi_add_handle(multi, easy);
	must(added == CURLM_OK);
}

void https_call_set_repeatable(struct https_call *t, bool repeatable)
{
	t->repeatable = repeatable;
#if !HAS_PREREQFUNCTION
	/* libcurl repeats a request only if it reused the connection. */
	curl_easy_setopt(t->easy, CURLOPT_FRESH_CONNECT, repeatable ? 0L : 1L);
#endif
}

void https_call_close(struct https_call *t)
{
	if (!t->easy)
		return;
	curl_multi_remove_handle(t->multi, t->easy);
	curl_easy_cleanup(t->easy);
	curl_slist_free_all(t->connect_to);
	buffer_fini(&t->body);
	*t = (struct https_call){0};
}

long https_call_status(const struct https_call *t)
{
	long status = 0;

	curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
	return status;
}

static int status_error(const struct https_call *t, char out[RPC_ERROR_MAX])
{
	json_auto_t *document = json_loadb((const char *)t->body.data, t->body.len, 0, NULL);
	const char *message =
		json_string_value(json_object_get(json_object_get(document, "error"), "message"));
	const long status = https_call_status(t);

	if (message)
		snprintf(out, RPC_ERROR_MAX, "%s: %s", t->address, message);
	else
		snprintf(out, RPC_ERROR_MAX, "%s responded with HTTP status %ld%s", t->address,
			 status, status < 500 ? "; is it a witan scheduler?" : "");
	if (status == 401 || status == 403)
		return EXIT_DENIED;
	if (status == 429)
		return EXIT_NO_DIRECTOR;
	return status > 501 ? EXIT_UNAVAILABLE : EXIT_ERROR;
}

/* Returns false unless the proxy itself failed or refused. */
static bool proxy_error(const struct https_call *t, const char *reason, char out[RPC_ERROR_MAX])
{
	long status = 0;

	curl_easy_getinfo(t->easy, CURLINFO_HTTP_CONNECTCODE, &status);
	if (!t->proxied || t->sent || status == 200)
		return false;
	if (status)
		snprintf(out, RPC_ERROR_MAX,
			 "the proxy for %s responded with HTTP status %ld" PROXY_ADVICE, t->address,
			 status);
	else
		snprintf(out, RPC_ERROR_MAX,
			 "cannot connect to %s through the proxy: %s" PROXY_ADVICE, t->address,
			 reason);
	return true;
}

int https_call_error(const struct https_call *t, char out[RPC_ERROR_MAX])
{
	const char *action = t->sent ? "lost the connection to" : "cannot connect to";
	const char *reason = t->detail[0] ? t->detail : curl_easy_strerror(t->result);
	int code = EXIT_UNAVAILABLE;
	long os_error = 0;

	switch ((int)t->result) {
	case CURLE_OK:
		return status_error(t, out);
	case CURLE_COULDNT_RESOLVE_HOST:
		action = "cannot resolve";
		reason = "the DNS lookup failed";
		break;
	case CURLE_COULDNT_CONNECT:
		curl_easy_getinfo(t->easy, CURLINFO_OS_ERRNO, &os_error);
		reason = os_error ? strerror((int)os_error) : reason;
		break;
	case CURLE_OPERATION_TIMEDOUT:
		action = "no response from";
		break;
	case CURLE_SSL_CONNECT_ERROR:
		action = "no TLS handshake with";
		break;
	case CURLE_PEER_FAILED_VERIFICATION:
	case CURLE_SSL_CACERT_BADFILE:
		action = "cannot verify the TLS certificate of";
		code = EXIT_CONFIG;
		break;
	case CURLE_WRITE_ERROR:
		action = "invalid response from";
		reason = "it is too large";
		break;
	case CURLE_ABORTED_BY_CALLBACK:
	case CURLE_GOT_NOTHING:
	case CURLE_RECV_ERROR:
		reason = "closed by the peer";
		break;
	default:
		break;
	}
	if (code != EXIT_UNAVAILABLE || !proxy_error(t, reason, out))
		snprintf(out, RPC_ERROR_MAX, "%s %s: %s", action, t->address, reason);
	return code;
}

void https_calls_run(CURLM *multi)
{
	const CURLMsg *message;
	int count;

	curl_multi_perform(multi, &count);
	while ((message = curl_multi_info_read(multi, &count))) {
		void *private = NULL;

		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &private);
		struct https_call *t = private;
		t->done = true;
		t->result = message->data.result;
#if !HAS_PREREQFUNCTION
		curl_off_t request_began_us = 0;

		curl_easy_getinfo(t->easy, CURLINFO_PRETRANSFER_TIME_T, &request_began_us);
		t->sent = request_began_us > 0;
#endif
	}
}
