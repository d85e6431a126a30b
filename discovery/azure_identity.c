#include "discovery/azure_identity.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"

#define METADATA_MS 5000u

void azure_self_init(struct azure_self *a, const struct azure_config *config)
{
	must(strlen(config->subscription) <= CLOUD_NAME_MAX);
	must(strlen(config->group) <= CLOUD_NAME_MAX);
	memset(a, 0, sizeof(*a));
	a->config = config;
	snprintf(a->subscription, sizeof(a->subscription), "%s", config->subscription);
	snprintf(a->group, sizeof(a->group), "%s", config->group);
	bearer_init(&a->token);
	url_init(&a->url);
	url_init(&a->body);
}

void azure_self_fini(struct azure_self *a)
{
	bearer_fini(&a->token);
	url_fini(&a->url);
	url_fini(&a->body);
}

static void ask(struct azure_self *a, struct survey *s, enum azure_step step, struct fetch *f)
{
	a->step = step;
	f->form = FETCH_JSON;
	f->url = url_end(&a->url);
	if (f->url && !a->body.cut)
		survey_ask(s, f);
	else
		survey_fail(s, "what the environment says of AZURE is too long");
}

enum { PLACE_SUBSCRIPTION, PLACE_GROUP };

static void ask_place(struct azure_self *a, struct survey *s)
{
	struct fetch f = fetch_plain("GET", "", METADATA_MS);

	f.headers = "Metadata: true";
	f.direct = true;
	fetch_want(&f, "subscriptionId");
	fetch_want(&f, "resourceGroupName");
	url_begin(&a->url, a->config->metadata);
	url_add(&a->url, "/metadata/instance/compute?api-version=2021-02-01");
	ask(a, s, AZURE_PLACE, &f);
}

enum { TOKEN_VALUE, TOKEN_LIFE, TOKEN_WHY };

/* In exchange for the pod's own token, which witan-fetch puts behind the body. */
static void ask_exchange(struct azure_self *a, struct fetch *f)
{
	f->method = "POST";
	f->headers = "Content-Type: application/x-www-form-urlencoded";
	f->file = a->config->identity;
	f->place = FETCH_IN_BODY;
	url_begin(&a->url, a->config->authority);
	if (a->config->authority[strlen(a->config->authority) - 1] != '/')
		url_add(&a->url, "/");
	url_quote(&a->url, bytes_str(a->config->tenant));
	url_add(&a->url, "/oauth2/v2.0/token");
	url_begin(&a->body, "grant_type=client_credentials&client_id=");
	url_quote(&a->body, bytes_str(a->config->client));
	url_add(&a->body, "&scope=");
	url_quote(&a->body, bytes_str(a->config->endpoint));
	url_add(&a->body, "%2F.default&client_assertion_type=urn%3Aietf%3Aparams%3Aoauth%3A"
			  "client-assertion-type%3Ajwt-bearer&client_assertion=");
	f->body = buffer_bytes(&a->body.text);
}

static void ask_token(struct azure_self *a, struct survey *s)
{
	const struct azure_config *c = a->config;
	struct fetch f = fetch_plain("GET", "", METADATA_MS);

	if (c->identity[0] && (c->identity[0] != '/' || !c->tenant[0] || !c->client[0])) {
		survey_fail(s, "AZURE_FEDERATED_TOKEN_FILE is to be an absolute path, with "
			       "AZURE_TENANT_ID and AZURE_CLIENT_ID beside it");
		return;
	}
	fetch_want(&f, "access_token");
	fetch_want(&f, "expires_in");
	fetch_want(&f, "error_description");
	if (c->identity[0]) {
		ask_exchange(a, &f);
	} else {
		f.headers = "Metadata: true";
		f.direct = true;
		url_begin(&a->url, c->metadata);
		url_add(&a->url,
			"/metadata/identity/oauth2/token?api-version=2018-02-01&resource=");
		url_quote(&a->url, bytes_str(c->endpoint));
		url_add(&a->url, "%2F");
		if (c->client[0])
			url_add(&a->url, "&client_id=");
		url_quote(&a->url, bytes_str(c->client));
	}
	ask(a, s, AZURE_TOKEN, &f);
}

/* Where the answer before us came from. */
static const char *source(const struct azure_self *a)
{
	return a->step == AZURE_TOKEN && a->config->identity[0] ? a->config->authority
								: a->config->metadata;
}

/* An answer about ourselves that is of no use. */
static void fail_self(struct azure_self *a, struct survey *s, const struct fetched *f,
		      struct bytes why)
{
	const char *text = (const char *)why.at;
	int len = (int)why.len;

	if (f->err != OK || (f->status != 400 && f->status != 401) || len == 0)
		survey_fail_fetched(s, source(a), f);
	else if (a->config->identity[0])
		survey_fail(s, "the identity of this pod is refused: %.*s", len, text);
	else if (memmem(text, why.len, "Multiple", 8))
		survey_fail(s, "this machine has several identities: name the client id of one "
			       "with --azure_client_id");
	else
		survey_fail(s,
			    "this machine has no managed identity%s: assign one with the role "
			    "Reader (%.*s)",
			    a->config->client[0] ? " of that client id" : "", len, text);
}

static bool take_name(struct bytes text, char out[CLOUD_NAME_MAX + 1])
{
	if (out[0])
		return true; /* it was set */
	if (text.len == 0 || text.len > CLOUD_NAME_MAX)
		return false;
	memcpy(out, text.at, text.len);
	out[text.len] = '\0';
	return true;
}

bool azure_self_answered(struct azure_self *a, struct survey *s, struct fetched *f)
{
	struct bytes value[3] = {BYTES(""), BYTES(""), BYTES("")};
	struct fetched_value v;
	bool good;

	while (fetched_next(f, &v))
		if (v.want < 3)
			value[v.want] = v.text;
	if (f->err != OK || f->status != 200) {
		fail_self(a, s, f, value[TOKEN_WHY]);
		return false;
	}
	if (a->step == AZURE_PLACE)
		good = take_name(value[PLACE_SUBSCRIPTION], a->subscription) &&
		       take_name(value[PLACE_GROUP], a->group);
	else
		good = bearer_take(&a->token, value[TOKEN_VALUE], value[TOKEN_LIFE], s->now_us);
	if (!good)
		survey_fail(s, "%s: an answer that makes no sense", source(a));
	return good;
}

bool azure_self_known(struct azure_self *a, struct survey *s)
{
	if (!a->subscription[0] || !a->group[0])
		ask_place(a, s);
	else if (!bearer_is_good(&a->token, s->now_us))
		ask_token(a, s);
	else
		return true;
	return false;
}
