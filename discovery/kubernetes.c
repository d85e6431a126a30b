#include "discovery/kubernetes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/node_info.h"
#include "discovery/poller.h"
#include "discovery/url.h"

#define ASK_MAX_MS  10000u
#define FILE_MAX_MS 1000u

/* Where addresses stand. Slices are asked for first, then what older API servers have instead. */
enum source { SLICES, SLICES_BETA, ENDPOINTS, PODS };

static const struct {
	const char *path, *resource;
	const char *rule; /* the resource as a role names it */
	uint32_t limit;   /* of a page: a slice has 100 addresses, a pod may have 16 KiB */
} sources[] = {
	{"/apis/discovery.k8s.io/v1", "endpointslices", "endpointslices.discovery.k8s.io", 50},
	{"/apis/discovery.k8s.io/v1beta1", "endpointslices", "endpointslices.discovery.k8s.io", 50},
	{"/api/v1", "endpoints", "endpoints", 50},
	{"/api/v1", "pods", "pods", 100},
};

/* What is wanted of every list, whatever its source. */
enum want {
	WANT_CODE,
	WANT_REASON,
	WANT_MESSAGE,
	WANT_RETRY,
	WANT_CONTINUE,
	WANT_VERSION,
	WANT_ITEM,
	WANT_OWNER,
	WANT_NAME,
	WANT_IP, /* and all behind it */
};

/* In the order of enum want. */
static const char *const wants[] = {
	"code",
	"reason",
	"message",
	"@Retry-After",
	"metadata/continue",
	"metadata/resourceVersion",
	"items/[]",
	"items/[]/metadata/ownerReferences/[]/name",
	"items/[]/metadata/name",
	"items/[]/endpoints/[]/addresses/[]",
	"items/[]/subsets/[]/addresses/[]/ip",
	"items/[]/subsets/[]/notReadyAddresses/[]/ip",
	"items/[]/status/podIPs/[]/ip",
	"items/[]/status/podIP",
};

enum service { SERVICE_ALL, SERVICE_SCHEDULERS, SERVICES };

struct kubernetes {
	char server[CONFIG_PATH_MAX + 1];
	char token_file[CONFIG_PATH_MAX + 1];
	char ca_file[CONFIG_PATH_MAX + 1];
	char space[KUBERNETES_NAME_MAX + 1]; /* "": not known yet */
	char service[SERVICES][KUBERNETES_NAME_MAX + 1];
	char pods[LABELS_MAX_LEN + 1];
	char target[LABELS_MAX_LEN + 32];
	struct url url;
	/* of the round */
	enum source source;
	struct buffer page; /* the server's name for the list's next one; empty: the first */
	bool seen[SERVICES + 1];
};

/* ---- questions ---- */

static void address_list(struct kubernetes *k)
{
	const char *one = k->service[SERVICE_ALL], *other = k->service[SERVICE_SCHEDULERS];
	char selector[LABELS_MAX_LEN + 1];

	url_begin(&k->url, k->server);
	url_add(&k->url, sources[k->source].path);
	url_add(&k->url, "/namespaces/");
	url_quote(&k->url, bytes_str(k->space));
	url_add(&k->url, "/");
	url_add(&k->url, sources[k->source].resource);
	url_add(&k->url, "?");
	if (k->source == ENDPOINTS)
		return; /* no label says whose they are */
	(void)snprintf(selector, sizeof(selector), "kubernetes.io/service-name in (%s%s%s)", one,
		       one[0] && other[0] ? "," : "", other);
	url_add(&k->url, "labelSelector=");
	url_quote(&k->url, bytes_str(k->source == PODS ? k->pods : selector));
	url_add(&k->url, "&");
	if (k->source == PODS) /* those that have ended keep their addresses for a while */
		url_add(&k->url,
			"fieldSelector=status.phase%21%3DSucceeded%2Cstatus.phase%21%3DFailed&");
}

static struct fetch question(struct kubernetes *k, const char *url)
{
	struct fetch f = fetch_plain("GET", url, ASK_MAX_MS);

	f.headers = "Accept: application/json\nAuthorization: Bearer ";
	f.file = k->token_file;
	f.place = FETCH_IN_HEADER;
	f.authority = k->ca_file;
	f.form = FETCH_JSON;
	return f;
}

static void ask_page(struct kubernetes *k, struct survey *s)
{
	char limit[32];
	const char *url;
	struct fetch f;

	address_list(k);
	(void)snprintf(limit, sizeof(limit), "limit=%u", sources[k->source].limit);
	url_add(&k->url, limit);
	if (k->page.len > 0)
		url_add(&k->url, "&continue=");
	url_quote(&k->url, buffer_bytes(&k->page));
	url = url_end(&k->url);
	if (url == NULL) {
		survey_fail(s, "the question would be too long");
		return;
	}
	f = question(k, url);
	for (size_t i = 0; i < sizeof(wants) / sizeof(wants[0]); i++)
		fetch_want(&f, wants[i]);
	survey_ask(s, &f);
}

/* An expired list begins anew, or goes on where the server says: it need not be of one moment. */
static void ask_next(struct kubernetes *k, struct survey *s, struct bytes page)
{
	buffer_clear(&k->page);
	if (buffer_add(&k->page, page) != OK)
		survey_fail(s, "no memory for the name of the next page");
	else
		ask_page(k, s);
}

static void ask_first(struct kubernetes *k, struct survey *s)
{
	k->source = k->pods[0] ? PODS : SLICES;
	memset(k->seen, 0, sizeof(k->seen));
	ask_next(k, s, BYTES(""));
}

/* The file `namespace`, which lies beside the token. */
static void ask_space(struct kubernetes *k, struct survey *s)
{
	int folder = (int)(strrchr(k->token_file, '/') - k->token_file);
	char path[CONFIG_PATH_MAX + 32];
	struct fetch f;

	(void)snprintf(path, sizeof(path), "%.*s/namespace", folder, k->token_file);
	f = fetch_plain("READ", path, FILE_MAX_MS);
	f.file = path;
	f.direct = true;
	fetch_want(&f, "line");
	survey_ask(s, &f);
}

static void begin(void *self, struct survey *s)
{
	struct kubernetes *k = self;

	if (!k->server[0])
		survey_fail(s, "this is no pod, KUBERNETES_SERVICE_HOST is not set: give "
			       "kubernetes_api");
	else if (!k->space[0])
		ask_space(k, s);
	else
		ask_first(k, s);
}

/* ---- answers ---- */

static void take_space(struct kubernetes *k, struct survey *s, struct fetched *f)
{
	struct fetched_value v;

	if (f->err != OK) {
		survey_fail(s, "kubernetes_namespace is not given, and %.*s", (int)f->why.len,
			    (const char *)f->why.at);
	} else if (!fetched_next(f, &v) || v.text.len > KUBERNETES_NAME_MAX) {
		survey_fail(s, "no namespace in the file beside %s: give kubernetes_namespace",
			    k->token_file);
	} else {
		memcpy(k->space, v.text.at, v.text.len);
		ask_first(k, s);
	}
}

/* SERVICES: none of ours. */
static enum service service_named(const struct kubernetes *k, struct bytes name)
{
	enum service i = 0;

	while (i < SERVICES && (name.len == 0 || !bytes_same(name, bytes_str(k->service[i]))))
		i++;
	return i;
}

/* A slice that a person made may not say whose it is: its addresses can be anybody's. */
static void take_address(struct kubernetes *k, struct survey *s, enum service of, struct bytes ip)
{
	bool apart = k->service[SERVICE_SCHEDULERS][0] != '\0';

	if (of == SERVICES && k->source == ENDPOINTS)
		return; /* of a service that is not ours */
	k->seen[of] = true;
	if (of == SERVICE_SCHEDULERS)
		survey_found(s, ip, ROLE_SCHEDULER);
	else if (of == SERVICE_ALL && apart)
		survey_found(s, ip, ROLE_WORKER);
	else
		survey_found(s, ip, ROLE_SCHEDULER | ROLE_WORKER);
}

struct reply {
	uint32_t status;
	struct bytes message, version, page;
};

/* Every item names itself and its owner before its addresses. */
static struct reply take_values(struct kubernetes *k, struct survey *s, struct fetched *f)
{
	struct reply r = {f->status, BYTES(""), BYTES(""), BYTES("")};
	enum service of = SERVICES;
	struct fetched_value v;

	while (fetched_next(f, &v)) {
		/* A Status can come with HTTP 200. */
		if ((v.want == WANT_CODE && bytes_same(v.text, BYTES("410"))) ||
		    (v.want == WANT_REASON && bytes_same(v.text, BYTES("Expired"))))
			r.status = 410;
		else if (v.want == WANT_MESSAGE)
			r.message = v.text;
		else if (v.want == WANT_RETRY)
			survey_retry_after(s, v.text);
		else if (v.want == WANT_CONTINUE)
			r.page = v.text;
		else if (v.want == WANT_VERSION)
			r.version = v.text;
		else if (v.want == WANT_ITEM)
			of = SERVICES;
		else if (v.want >= WANT_IP)
			take_address(k, s, of, v.text);
		else if (of == SERVICES && (of = service_named(k, v.text)) < SERVICES)
			k->seen[of] = true; /* it may have no address yet */
	}
	return r;
}

/* With the rule that is missing, as a command for the one the server calls us. */
static void fail_forbidden(const struct kubernetes *k, struct survey *s, struct bytes message)
{
	static const char account[] = "system:serviceaccount:", before[] = "User \"";
	const char *resource = sources[k->source].resource, *kind = "user";
	char text[FETCH_WHY_MAX] = "", *who;

	memcpy(text, message.at, message.len < sizeof(text) ? message.len : sizeof(text) - 1);
	who = strstr(text, before);
	who = who ? who + strlen(before) : text + strlen(text);
	who[strcspn(who, "\"'` $;&|<>\\")] = '\0'; /* it will be pasted into a shell */
	if (strncmp(who, account, strlen(account)) == 0) {
		who += strlen(account);
		kind = "serviceaccount";
	}
	survey_fail(s,
		    "may not list %s: kubectl -n %s create role witan-%s --verb=list,watch "
		    "--resource=%s && kubectl -n %s create rolebinding witan-%s --role=witan-%s "
		    "--%s=%s",
		    resource, k->space, resource, sources[k->source].rule, k->space, resource,
		    resource, kind, who[0] ? who : "NAME");
}

static void refused(struct kubernetes *k, struct survey *s, const struct reply *r)
{
	if (r->status == 404 && k->source < ENDPOINTS) {
		k->source++; /* an older server */
		ask_page(k, s);
	} else if ((r->status == 429 || r->status >= 500) && survey_busy(s)) {
		ask_page(k, s);
	} else if (r->status == 401) {
		survey_fail(s,
			    "%s does not accept the token in %s: it has expired, or is meant for "
			    "another audience",
			    k->server, k->token_file);
	} else if (r->status == 403) {
		fail_forbidden(k, s, r->message);
	} else {
		survey_fail(s, "%s: HTTP %u %.*s", k->server, r->status, (int)r->message.len,
			    (const char *)r->message.at);
	}
}

static void end(struct kubernetes *k, struct survey *s, struct bytes version)
{
	const char *url;
	struct fetch f;

	for (enum service i = 0; i < SERVICES && !k->seen[SERVICES]; i++)
		if (k->service[i][0] && !k->seen[i])
			survey_lack(s, "no service %s in namespace %s", k->service[i], k->space);
	address_list(k);
	url_add(&k->url, "watch=1&resourceVersion=");
	url_quote(&k->url, version);
	url = url_end(&k->url);
	/* Endpoints are those of the whole namespace: some change all the time. */
	if (k->source == ENDPOINTS || url == NULL) {
		survey_end(s);
		return;
	}
	f = question(k, url);
	f.first_line = true;
	fetch_want(&f, "type");
	survey_end_until(s, &f);
}

static void answered(void *self, struct survey *s, struct fetched *f)
{
	struct kubernetes *k = self;
	struct reply r;

	if (!k->space[0]) {
		take_space(k, s, f);
		return;
	}
	if (f->err != OK) {
		survey_fail_fetched(s, sources[k->source].resource, f);
		return;
	}
	r = take_values(k, s, f);
	if (r.status == 200 && r.page.len == 0)
		end(k, s, r.version);
	else if (r.status == 200 || r.status == 410)
		ask_next(k, s, r.page);
	else
		refused(k, s, &r);
}

static const char *target(const void *self)
{
	const struct kubernetes *k = self;

	return k->target;
}

static void kubernetes_close(void *self)
{
	struct kubernetes *k = self;

	url_fini(&k->url);
	buffer_fini(&k->page);
	free(k);
}

static const struct cloud_verbs verbs = {"kubernetes", begin, answered, target, kubernetes_close};

static void keep(char *field, size_t size, const char *text)
{
	must(strlen(text) < size);
	memcpy(field, text, strlen(text) + 1);
}

struct cloud kubernetes_open(const struct kubernetes_config *c)
{
	struct kubernetes *k = calloc(1, sizeof(*k));
	const char *one = c->service, *other = c->scheduler_service;

	must(k);
	must(c->token_file[0] == '/');
	must(c->pods[0] || one[0] || other[0]);
	keep(k->server, sizeof(k->server), c->server);
	keep(k->token_file, sizeof(k->token_file), c->token_file);
	keep(k->ca_file, sizeof(k->ca_file), c->ca_file);
	keep(k->space, sizeof(k->space), c->space);
	keep(k->service[SERVICE_ALL], sizeof(k->service[0]), one);
	keep(k->service[SERVICE_SCHEDULERS], sizeof(k->service[0]), other);
	keep(k->pods, sizeof(k->pods), c->pods);
	(void)snprintf(k->target, sizeof(k->target), "%s%s%s%s", c->pods, one,
		       one[0] && other[0] ? "," : "", other);
	url_init(&k->url);
	buffer_init(&k->page, FETCH_VALUE_MAX);
	return (struct cloud){&verbs, k};
}
