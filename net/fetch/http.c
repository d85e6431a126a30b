#include "net/fetch/http.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "core/base/must.h"

#define CONNECT_DIRECT_MS 2000u
#define CONNECT_MS        5000u
#define REDIRECTS_MAX     3u
#define SYSTEM_TRUST      "/etc/ssl/certs/ca-certificates.crt"

struct place {
	char *scheme, *host, *port;
};

struct http {
	CURL *easy;
	char *url; /* asked now: where we were sent, or the question's */
	struct place at;
	struct curl_slist *lines;
	struct buffer sent; /* the body */
	uint32_t redirects;
	bool enough; /* of a stream */
	char problem[CURL_ERROR_SIZE];
};

/* ---- where ---- */

static void place_fini(struct place *p)
{
	curl_free(p->scheme);
	curl_free(p->host);
	curl_free(p->port);
}

/* False: no http or https URL. */
static bool place_read(const char *url, struct place *out)
{
	struct place p = {NULL, NULL, NULL};
	CURLU *u = curl_url();

	must(u != NULL);
	bool good = curl_url_set(u, CURLUPART_URL, url, 0) == CURLUE_OK &&
		    curl_url_get(u, CURLUPART_SCHEME, &p.scheme, 0) == CURLUE_OK &&
		    curl_url_get(u, CURLUPART_HOST, &p.host, 0) == CURLUE_OK &&
		    curl_url_get(u, CURLUPART_PORT, &p.port, CURLU_DEFAULT_PORT) == CURLUE_OK &&
		    (strcmp(p.scheme, "http") == 0 || strcmp(p.scheme, "https") == 0);
	curl_url_cleanup(u);
	if (good)
		*out = p;
	else
		place_fini(&p);
	return good;
}

static bool is_link_local(const char *host)
{
	return strncmp(host, "169.254.", 8) == 0 || strncasecmp(host, "[fe80:", 6) == 0;
}

/* ---- what comes ---- */

/* Each answer has its own: those of a "100 Continue" or of a redirection are forgotten. */
static size_t take_header(char *line, size_t one, size_t len, void *data)
{
	struct question *q = data;

	must(one == 1);
	if (len > 5 && memcmp(line, "HTTP/", 5) == 0)
		buffer_clear(&q->headers);
	if (buffer_add(&q->headers, bytes_of(line, len)) == OK)
		return len;
	question_failed(q, ERR_TOO_BIG, "the headers are larger than %u KiB: %s:%s",
			FETCH_ASK_MAX >> 10, q->http->at.host, q->http->at.port);
	return 0;
}

static size_t take_body(char *part, size_t one, size_t len, void *data)
{
	struct question *q = data;
	struct http *h = q->http;
	const size_t before = q->body.len;

	must(one == 1);
	if (buffer_add(&q->body, bytes_of(part, len)) != OK) {
		question_failed(q, ERR_TOO_BIG, "the answer is larger than %u MiB: %s:%s",
				FETCH_BODY_MAX >> 20, h->at.host, h->at.port);
		return 0;
	}
	if (q->asked.first_line) {
		const char *end = memchr(part, '\n', len);

		h->enough = end != NULL;
		if (h->enough)
			q->body.len = before + (size_t)(end - part);
	}
	return h->enough ? 0 : len;
}

/* ---- what goes ---- */

static void add_line(struct http *h, const char *line)
{
	struct curl_slist *more = curl_slist_append(h->lines, line);

	must(more != NULL);
	h->lines = more;
}

/* What libcurl 7.88 signs, when it makes this header by itself, has neither a port nor the brackets of IPv6. */
static void add_host(struct http *h)
{
	const bool common =
		strcmp(h->at.port, strcmp(h->at.scheme, "http") == 0 ? "80" : "443") == 0;
	char line[320];

	snprintf(line, sizeof(line), "Host: %s%s%s", h->at.host, common ? "" : ":",
		 common ? "" : h->at.port);
	add_line(h, line);
}

static void set_headers(struct question *q, struct bytes token)
{
	struct http *h = q->http;
	struct buffer text;

	buffer_init(&text, 2 * FETCH_ASK_MAX);
	enum err full = buffer_add(&text, bytes_str(q->asked.headers));
	if (full == OK && q->asked.place == FETCH_IN_HEADER)
		full = buffer_add(&text, token);
	if (full == OK)
		full = buffer_add(&text, BYTES("\0"));
	must(full == OK);
	for (char *rest = (char *)text.at, *line; (line = strsep(&rest, "\n")) != NULL;)
		if (line[0] != '\0')
			add_line(h, line);
	if (q->asked.sign[0] != '\0')
		add_host(h);
	curl_easy_setopt(h->easy, CURLOPT_HTTPHEADER, h->lines);
	buffer_fini(&text);
}

static void set_body(struct question *q, struct bytes token)
{
	struct http *h = q->http;
	const char *method = q->asked.method;
	enum err full;

	buffer_clear(&h->sent);
	full = buffer_add(&h->sent, q->asked.body);
	if (full == OK && q->asked.place == FETCH_IN_BODY) {
		char *quoted = curl_easy_escape(h->easy, (const char *)token.at, (int)token.len);

		must(quoted != NULL);
		full = buffer_add(&h->sent, bytes_str(quoted));
		curl_free(quoted);
	}
	must(full == OK);
	if (h->sent.len > 0 || strcmp(method, "POST") == 0) {
		curl_easy_setopt(h->easy, CURLOPT_POSTFIELDSIZE, (long)h->sent.len);
		curl_easy_setopt(h->easy, CURLOPT_POSTFIELDS, h->sent.at ? (char *)h->sent.at : "");
	}
	curl_easy_setopt(h->easy, CURLOPT_CUSTOMREQUEST, method);
}

/* What a token in a header must not have: its line would end, and another begin. */
static bool is_one_line(struct bytes token)
{
	for (size_t i = 0; i < token.len; i++)
		if (token.at[i] < ' ' || token.at[i] == 0x7f)
			return false;
	return true;
}

static void set_content(struct question *q)
{
	struct buffer token;

	buffer_init(&token, FETCH_VALUE_MAX);
	if (q->asked.place != FETCH_NOWHERE)
		(void)question_read_file(q, &token);
	if (q->asked.place == FETCH_IN_HEADER && !is_one_line(buffer_bytes(&token)))
		question_failed(q, ERR_MALFORMED, "%s has more than one line", q->asked.file);
	if (!q->ended) {
		set_headers(q, buffer_bytes(&token));
		set_body(q, buffer_bytes(&token));
	}
	buffer_fini(&token);
}

/* The file with the certificates to trust; NULL: libcurl knows one. Debian's knows only a directory, whose 280 files cost
 * 40 ms and 4 MiB for each connection; the same in one file are a third of it. */
static const char *trusted(const struct question *q)
{
	if (q->asked.authority[0] != '\0')
		return q->asked.authority;
	return curl_version_info(CURLVERSION_NOW)->cainfo ? NULL : SYSTEM_TRUST;
}

static void set_trust(struct question *q)
{
	CURL *e = q->http->easy;

	curl_easy_setopt(e, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	if (trusted(q) != NULL) {
		curl_easy_setopt(e, CURLOPT_CAINFO, trusted(q));
		curl_easy_setopt(e, CURLOPT_CAPATH, NULL); /* these alone */
	}
	if (q->asked.sign[0] != '\0') {
		curl_easy_setopt(e, CURLOPT_AWS_SIGV4, q->asked.sign);
		curl_easy_setopt(e, CURLOPT_USERNAME, q->asked.user);
		curl_easy_setopt(e, CURLOPT_PASSWORD, q->asked.secret);
	}
}

static void set_way(struct question *q)
{
	const uint32_t left = question_left_ms(q) + 1; /* 0 would be for ever */
	uint32_t connect = q->asked.direct ? CONNECT_DIRECT_MS : CONNECT_MS;
	CURL *e = q->http->easy;

	if (connect > left)
		connect = left;
	curl_easy_setopt(e, CURLOPT_URL, q->http->url);
	curl_easy_setopt(e, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(e, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(e, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(e, CURLOPT_QUICK_EXIT, 1L); /* never waits for a slow name server */
	curl_easy_setopt(e, CURLOPT_TIMEOUT_MS, (long)left);
	curl_easy_setopt(e, CURLOPT_CONNECTTIMEOUT_MS, (long)connect);
	curl_easy_setopt(e, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
	if (q->asked.direct || is_link_local(q->http->at.host))
		curl_easy_setopt(e, CURLOPT_PROXY, "");
}

static void set_answer(struct question *q)
{
	CURL *e = q->http->easy;

	curl_easy_setopt(e, CURLOPT_PRIVATE, q);
	curl_easy_setopt(e, CURLOPT_ERRORBUFFER, q->http->problem);
	curl_easy_setopt(e, CURLOPT_HEADERFUNCTION, take_header);
	curl_easy_setopt(e, CURLOPT_HEADERDATA, q);
	curl_easy_setopt(e, CURLOPT_WRITEFUNCTION, take_body);
	curl_easy_setopt(e, CURLOPT_WRITEDATA, q);
	curl_easy_setopt(e, CURLOPT_USERAGENT, "witan/" WITAN_VERSION);
	if (!q->asked.first_line) /* a stream would wait for a whole block */
		curl_easy_setopt(e, CURLOPT_ACCEPT_ENCODING, "gzip");
}

/* Puts the question to h->url, whose place is read. */
static void put(struct question *q, CURLM *all)
{
	struct http *h = q->http;

	h->easy = curl_easy_init();
	must(h->easy != NULL);
	buffer_clear(&q->body);
	set_way(q);
	set_trust(q);
	set_answer(q);
	set_content(q);
	if (q->ended)
		return;
	CURLMcode code = curl_multi_add_handle(all, h->easy);
	must(code == CURLM_OK);
}

void http_begin(struct question *q, CURLM *all)
{
	struct http *h = calloc(1, sizeof(*h));

	must(h != NULL);
	q->http = h;
	buffer_init(&h->sent, 4 * FETCH_ASK_MAX); /* a token grows to three times its length */
	h->url = strdup(q->asked.url);
	must(h->url != NULL);
	if (!place_read(h->url, &h->at))
		question_failed(q, ERR_USAGE, "its address is no http or https URL");
	else
		put(q, all);
}

static void take_back(struct http *h, CURLM *all)
{
	if (h->easy == NULL)
		return;
	curl_multi_remove_handle(all, h->easy);
	curl_easy_cleanup(h->easy);
	curl_slist_free_all(h->lines);
	h->easy = NULL;
	h->lines = NULL;
}

void http_close(struct question *q, CURLM *all)
{
	struct http *h = q->http;

	take_back(h, all);
	place_fini(&h->at);
	buffer_fini(&h->sent);
	free(h->url);
	free(h);
	q->http = NULL;
}

/* ---- how it ended ---- */

static void follow(struct question *q, CURLM *all, uint32_t status)
{
	struct http *h = q->http;
	const char *location = NULL;
	struct place to;

	curl_easy_getinfo(h->easy, CURLINFO_REDIRECT_URL, &location);
	if (location == NULL) {
		question_answered(q, status);
		return;
	}
	if (!place_read(location, &to)) {
		question_failed(q, ERR_MALFORMED, "%s:%s sent us to no http or https address",
				h->at.host, h->at.port);
		return;
	}
	bool same = strcasecmp(to.host, h->at.host) == 0;
	bool secured = strcmp(h->at.scheme, "http") == 0 && strcmp(to.scheme, "https") == 0;
	if (!same || (!secured &&
		      (strcmp(to.port, h->at.port) != 0 || strcmp(to.scheme, h->at.scheme) != 0)))
		question_failed(q, ERR_REFUSED, "%s:%s sent us to another server: %s://%s:%s",
				h->at.host, h->at.port, to.scheme, to.host, to.port);
	else if (++h->redirects > REDIRECTS_MAX)
		question_failed(q, ERR_REFUSED, "%s:%s sent us on and on", h->at.host, h->at.port);
	if (q->ended) {
		place_fini(&to);
		return;
	}
	free(h->url);
	h->url = strdup(location);
	must(h->url != NULL);
	take_back(h, all);
	place_fini(&h->at);
	h->at = to;
	put(q, all);
}

static void no_connection(struct question *q, const char *server)
{
	const struct http *h = q->http;
	long errnum = 0;
	/* Its own words name whom it tried. */
	bool proxy = strncmp(h->at.host, "[", 1) != 0 && strstr(h->problem, h->at.host) == NULL;

	curl_easy_getinfo(h->easy, CURLINFO_OS_ERRNO, &errnum);
	question_failed(q, ERR_UNREACHABLE, "%s: %s%s",
			errnum == ECONNREFUSED ? "connection refused"
			: errnum != 0          ? strerror((int)errnum)
					       : "no connection",
			server, proxy ? ", by way of a proxy" : "");
}

static void no_time(struct question *q, const char *server)
{
	curl_off_t ready = 0; /* to put the question: on an old connection, too */

	curl_easy_getinfo(q->http->easy, CURLINFO_PRETRANSFER_TIME_T, &ready);
	if (ready > 0)
		question_failed(q, ERR_TIMEOUT, "no whole answer in %u ms: %s", q->asked.max_ms,
				server);
	else
		question_failed(q, ERR_TIMEOUT, "no connection in time: %s", server);
}

static void no_end(struct question *q, const char *server)
{
	long code = 0;

	curl_easy_getinfo(q->http->easy, CURLINFO_HTTP_CONNECTCODE, &code);
	if (code >= 300)
		question_failed(q, ERR_REFUSED, "the proxy refuses: HTTP %ld: %s", code, server);
	else
		question_failed(q, ERR_CLOSED, "closed before the answer was whole: %s", server);
}

/* libcurl's own words name files, hosts and certificates, so they are told only where those are what is wrong. */
static void explain(struct question *q, CURLcode code)
{
	const struct http *h = q->http;
	char server[300];

	snprintf(server, sizeof(server), "%s:%s", h->at.host, h->at.port);
	switch ((int)code) {
	case CURLE_COULDNT_RESOLVE_HOST:
		question_failed(q, ERR_NOT_FOUND, "name not found: %s", h->at.host);
		return;
	case CURLE_COULDNT_CONNECT:
		no_connection(q, server);
		return;
	case CURLE_OPERATION_TIMEDOUT:
		no_time(q, server);
		return;
	case CURLE_PEER_FAILED_VERIFICATION:
		question_failed(q, ERR_FORGED, "certificate not trusted: %s: %s", server,
				h->problem);
		return;
	case CURLE_SSL_CACERT_BADFILE:
		question_failed(q, ERR_IO, "certificates to trust can not be read: %s%s",
				trusted(q) ? trusted(q) : "the system's",
				q->asked.authority[0] ? "" : " (package ca-certificates)");
		return;
	case CURLE_SSL_CONNECT_ERROR:
		question_failed(q, ERR_REFUSED, "no TLS: %s: %s", server, h->problem);
		return;
	case CURLE_GOT_NOTHING:
	case CURLE_PARTIAL_FILE:
	case CURLE_RECV_ERROR:
	case CURLE_SEND_ERROR:
		no_end(q, server);
		return;
	case CURLE_BAD_CONTENT_ENCODING:
		question_failed(q, ERR_MALFORMED, "compressed wrongly: %s", server);
		return;
	case CURLE_OUT_OF_MEMORY: /* a header without end is that, too */
		question_failed(q, ERR_TOO_BIG, "no memory for the answer: %s", server);
		return;
	default:
		question_failed(q, ERR_IO, "%s: %s", curl_easy_strerror(code), server);
	}
}

void http_done(struct question *q, CURLM *all, CURLcode code)
{
	struct http *h = q->http;
	long status = 0;

	if (q->ended) /* while it was read */
		return;
	curl_easy_getinfo(h->easy, CURLINFO_RESPONSE_CODE, &status);
	if (code != CURLE_OK && !h->enough)
		explain(q, code);
	else if (status >= 300 && status < 400 && strcmp(q->asked.method, "GET") == 0)
		follow(q, all, (uint32_t)status);
	else
		question_answered(q, (uint32_t)status);
}
