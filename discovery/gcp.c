#include "discovery/gcp.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/config/config.h"
#include "core/proto/node_info.h"
#include "discovery/gcp_identity.h"

#define LIST_MS       15000u
#define ADDRESSES_MAX 20u /* of one machine: ten interfaces, each with two */

struct gcp {
	struct gcp_config config;
	struct gcp_self self;
	bool listing;       /* the last question was for a list, not for who we are */
	struct bytes zone;  /* whose list is asked for, or "all" */
	const char *later;  /* the zones after it */
	bool bare;          /* no machine so far in this round */
	struct buffer page; /* token of the list's next page; empty: the first */
	struct url url;
	char target[CLOUD_NAME_MAX + 2 * LABELS_MAX_LEN + 32];
};

static bool is_all(const struct gcp *g)
{
	return bytes_same(g->zone, BYTES("all"));
}

/* ---- asking for the list ---- */

/* One list, or one for each zone in one document: machines then stand a level deeper. */
#define MACHINE_PATHS(at)                                                                          \
	at, at "/status", at "/networkInterfaces/[]/networkIP",                                    \
		at "/networkInterfaces/[]/ipv6Address"
#define OTHER_PATHS                                                                                \
	"nextPageToken", "items/{}/warning", "items/{}/warning/code", "items/{}/warning/message",  \
		"error/errors/[]/reason", "error/details/[]/reason", "error/message",              \
		"@Retry-After"
enum {
	LIST_MACHINE,
	LIST_STATUS,
	LIST_IP,
	LIST_IPV6,
	LIST_PAGE,
	LIST_WARNING,
	LIST_WARNING_CODE,
	LIST_WARNING_TEXT,
	LIST_REASON,
	LIST_DETAIL,
	LIST_MESSAGE,
	LIST_RETRY_AFTER,
	LIST_LABEL, /* the one that tells schedulers */
};
static const char *const list_paths[2][LIST_LABEL] = {
	{MACHINE_PATHS("items/[]"), OTHER_PATHS},
	{MACHINE_PATHS("items/{}/instances/[]"), OTHER_PATHS},
};

/* (labels.NAME="VALUE") (…): all of them. */
static void add_filter(struct gcp *g)
{
	const char *at = g->config.labels, *before = "&filter=(labels.";
	struct bytes label, value;

	for (; config_item(&at, &label); before = "%20(labels.") {
		url_add(&g->url, before);
		url_quote(&g->url, bytes_until(label, '=', &value));
		url_add(&g->url, "%3D%22");
		url_quote(&g->url, value);
		url_add(&g->url, "%22)");
	}
}

/* Only what is read here: whole, a machine is 8 KiB. */
static void make_list_url(struct gcp *g)
{
	struct url *u = &g->url;

	url_begin(u, g->config.endpoint);
	url_add(u, "/compute/v1/projects/");
	url_quote(u, bytes_str(g->self.project));
	if (is_all(g)) {
		url_add(u, "/aggregated/instances?returnPartialSuccess=true"
			   "&fields=nextPageToken,items/*/warning(code,message),items/*/instances");
	} else {
		url_add(u, "/zones/");
		url_quote(u, g->zone);
		url_add(u, "/instances?fields=nextPageToken,items");
	}
	url_add(u, "(status,networkInterfaces(networkIP,ipv6Address)");
	url_add(u, g->config.scheduler_label[0] ? ",labels)" : ")");
	url_add(u, "&maxResults=500");
	add_filter(g);
	if (g->page.len > 0) {
		url_add(u, "&pageToken=");
		url_quote(u, buffer_bytes(&g->page));
	}
}

static void ask_list(struct gcp *g, struct survey *s)
{
	struct fetch f = fetch_plain("GET", "", LIST_MS);
	char label[LABELS_MAX_LEN + 64];

	f.headers = bearer_header(&g->self.token);
	f.form = FETCH_JSON;
	for (uint32_t i = 0; i < LIST_LABEL; i++)
		fetch_want(&f, list_paths[is_all(g)][i]);
	if (g->config.scheduler_label[0]) {
		struct bytes value,
			name = bytes_until(bytes_str(g->config.scheduler_label), '=', &value);

		snprintf(label, sizeof(label), "%s/labels/%.*s", f.want[LIST_MACHINE],
			 (int)name.len, (const char *)name.at);
		fetch_want(&f, label);
	}
	make_list_url(g);
	f.url = url_end(&g->url);
	if (f.url)
		survey_ask(s, &f);
	else
		survey_fail(s, "the token of the next page is too long");
}

static void name_target(struct gcp *g)
{
	snprintf(g->target, sizeof(g->target), "%s in %s, zones: %s", g->config.labels,
		 g->self.project[0] ? g->self.project : "this project", g->config.zones);
}

static void ask_next(struct gcp *g, struct survey *s)
{
	bool own = strcmp(g->config.zones, "own") == 0;

	g->listing = gcp_self_known(&g->self, s, own);
	name_target(g);
	if (!g->listing)
		return;
	if (!g->later)
		g->later = own ? "" : g->config.zones;
	if (g->zone.len == 0 && !config_item(&g->later, &g->zone))
		g->zone = bytes_str(g->self.zone);
	ask_list(g, s);
}

/* The list of a zone has ended, well or not. */
static void next_zone(struct gcp *g, struct survey *s)
{
	buffer_clear(&g->page);
	g->zone = BYTES("");
	if (g->later[0]) {
		ask_next(g, s);
		return;
	}
	if (g->bare) /* not even our own */
		survey_lack(s, "no running machine there bears the labels");
	survey_end(s);
}

/* ---- reading it ---- */

/* What stands together in the answer, gathered: its fields come in any order. */
struct entry {
	bool runs;
	uint8_t roles;
	uint32_t addresses;
	struct bytes address[ADDRESSES_MAX];
	struct bytes code, text; /* a warning's */
};

static void entry_end(struct gcp *g, struct survey *s, const struct entry *e)
{
	g->bare = g->bare && !e->runs;
	for (uint32_t i = 0; i < e->addresses && e->runs; i++)
		survey_found(s, e->address[i], e->roles);
	if (e->code.len > 0 && !bytes_same(e->code, BYTES("NO_RESULTS_ON_PAGE")))
		survey_lack(s, "%.*s: %.*s", (int)e->code.len, (const char *)e->code.at,
			    (int)e->text.len, (const char *)e->text.at);
}

/* Who is about to run counts, too: a fleet that starts together would else not see itself until the next list. */
static bool is_running(struct bytes status)
{
	return bytes_same(status, BYTES("RUNNING")) || bytes_same(status, BYTES("STAGING")) ||
	       bytes_same(status, BYTES("PROVISIONING"));
}

static void take_list(struct gcp *g, struct survey *s, struct fetched *f)
{
	const char *label = strchr(g->config.scheduler_label, '=');
	const struct entry fresh = {.roles = label ? ROLE_WORKER : ROLE_SCHEDULER | ROLE_WORKER};
	struct entry e = fresh;
	struct fetched_value v;

	buffer_clear(&g->page);
	while (fetched_next(f, &v)) {
		if (v.want == LIST_MACHINE || v.want == LIST_WARNING) {
			entry_end(g, s, &e);
			e = fresh;
		}
		if (v.want == LIST_STATUS)
			e.runs = is_running(v.text);
		if ((v.want == LIST_IP || v.want == LIST_IPV6) && e.addresses < ADDRESSES_MAX)
			e.address[e.addresses++] = v.text;
		if (v.want == LIST_LABEL && label && bytes_same(v.text, bytes_str(label + 1)))
			e.roles = ROLE_SCHEDULER;
		if (v.want == LIST_WARNING_CODE)
			e.code = v.text;
		if (v.want == LIST_WARNING_TEXT)
			e.text = v.text;
		if (v.want == LIST_PAGE) {
			buffer_clear(&g->page);
			must(buffer_add(&g->page, v.text) == OK);
		}
	}
	entry_end(g, s, &e);
	if (g->page.len > 0)
		ask_next(g, s);
	else
		next_zone(g, s);
}

/* ---- what goes wrong ---- */

/* From the particular to the general: an answer may give several. */
enum trouble { TROUBLE_API, TROUBLE_SCOPE, TROUBLE_RATE, TROUBLE_ROLE, TROUBLE_OTHER };

static enum trouble trouble_of(struct bytes reason)
{
	static const struct {
		const char *reason;
		enum trouble trouble;
	} known[] = {
		{"accessNotConfigured", TROUBLE_API},
		{"SERVICE_DISABLED", TROUBLE_API},
		{"insufficientPermissions", TROUBLE_SCOPE},
		{"ACCESS_TOKEN_SCOPE_INSUFFICIENT", TROUBLE_SCOPE},
		{"rateLimitExceeded", TROUBLE_RATE},
		{"userRateLimitExceeded", TROUBLE_RATE},
		{"quotaExceeded", TROUBLE_RATE},
		{"RATE_LIMIT_EXCEEDED", TROUBLE_RATE},
		{"forbidden", TROUBLE_ROLE},
		{"IAM_PERMISSION_DENIED", TROUBLE_ROLE},
	};

	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (bytes_same(reason, bytes_str(known[i].reason)))
			return known[i].trouble;
	return TROUBLE_OTHER;
}

/* The API refused: what to mend, in `why`. */
static void explain(const struct gcp *g, enum trouble trouble, uint32_t status,
		    struct bytes message, char why[FETCH_WHY_MAX])
{
	const char *project = g->self.project;

	if (status != 403)
		trouble = TROUBLE_OTHER;
	switch (trouble) {
	case TROUBLE_API:
		snprintf(why, FETCH_WHY_MAX,
			 "the Compute Engine API is not enabled in project %s: gcloud services "
			 "enable compute.googleapis.com --project=%s",
			 project, project);
		return;
	case TROUBLE_SCOPE:
		snprintf(
			why, FETCH_WHY_MAX,
			"the access scopes of this machine lack compute.readonly: stop it, gcloud "
			"compute instances set-service-account NAME --scopes=compute-ro, start it");
		return;
	case TROUBLE_ROLE:
		snprintf(why, FETCH_WHY_MAX,
			 "the service account of this machine may not list the machines of project "
			 "%s: give it the role compute.viewer there",
			 project);
		return;
	case TROUBLE_RATE:
	case TROUBLE_OTHER:
		break;
	}
	snprintf(why, FETCH_WHY_MAX, "%s: HTTP %u%s%.*s", g->config.endpoint, status,
		 message.len > 0 ? ": " : "", (int)message.len, (const char *)message.at);
}

static void list_refused(struct gcp *g, struct survey *s, struct fetched *f)
{
	/* One zone of several may be down, or be none: the others are asked all the same. */
	bool skip = strchr(g->config.zones, ',') && (f->status >= 500 || f->status == 404), busy;
	enum trouble trouble = TROUBLE_OTHER;
	struct bytes message = BYTES("");
	char why[FETCH_WHY_MAX];
	struct fetched_value v;

	while (fetched_next(f, &v)) {
		if ((v.want == LIST_REASON || v.want == LIST_DETAIL) &&
		    trouble_of(v.text) < trouble)
			trouble = trouble_of(v.text);
		if (v.want == LIST_MESSAGE)
			message = v.text;
		if (v.want == LIST_RETRY_AFTER)
			survey_retry_after(s, v.text);
	}
	busy = f->status == 429 || f->status == 503 ||
	       (f->status == 403 && trouble == TROUBLE_RATE);
	explain(g, trouble, f->status, message, why);
	if (skip) {
		survey_lack(s, "%.*s: %s", (int)g->zone.len, (const char *)g->zone.at, why);
		next_zone(g, s);
	} else if (busy && survey_busy(s)) {
		ask_next(g, s);
	} else {
		survey_fail(s, "%s", why);
	}
}

/* ---- the cloud's verbs ---- */

static void gcp_begin(void *self, struct survey *s)
{
	struct gcp *g = self;

	bearer_begin(&g->self.token);
	g->bare = true;
	g->later = NULL;
	g->zone = BYTES("");
	buffer_clear(&g->page);
	ask_next(g, s);
}

static void gcp_answered(void *self, struct survey *s, struct fetched *f)
{
	struct gcp *g = self;

	if (!g->listing) {
		if (gcp_self_answered(&g->self, s, f))
			ask_next(g, s);
	} else if (f->err != OK) {
		survey_fail_fetched(s, g->config.endpoint, f);
	} else if (f->status == 200) {
		take_list(g, s, f);
	} else if (f->status == 401 && bearer_refused(&g->self.token)) {
		ask_next(g, s);
	} else {
		list_refused(g, s, f);
	}
}

static const char *gcp_target(const void *self)
{
	const struct gcp *g = self;

	return g->target;
}

static void gcp_close(void *self)
{
	struct gcp *g = self;

	gcp_self_fini(&g->self);
	buffer_fini(&g->page);
	url_fini(&g->url);
	free(g);
}

struct cloud gcp_open(const struct gcp_config *config)
{
	static const struct cloud_verbs verbs = {"gcp", gcp_begin, gcp_answered, gcp_target,
						 gcp_close};
	struct gcp *g = calloc(1, sizeof(*g));

	must(g);
	must(config->labels[0]);
	g->config = *config;
	gcp_self_init(&g->self, config->metadata, config->project);
	name_target(g);
	buffer_init(&g->page, FETCH_VALUE_MAX);
	url_init(&g->url);
	return (struct cloud){&verbs, g};
}
