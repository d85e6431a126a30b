#include "discovery/gcp_identity.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"

#define METADATA_MS 5000u

void gcp_self_init(struct gcp_self *g, const char *metadata, const char *project)
{
	must(strlen(project) <= CLOUD_NAME_MAX);
	memset(g, 0, sizeof(*g));
	g->metadata = metadata;
	snprintf(g->project, sizeof(g->project), "%s", project);
	bearer_init(&g->token);
	url_init(&g->url);
}

void gcp_self_fini(struct gcp_self *g)
{
	bearer_fini(&g->token);
	url_fini(&g->url);
}

enum { METADATA_VALUE, METADATA_LIFE, METADATA_FLAVOR };

static void ask(struct gcp_self *g, struct survey *s, enum gcp_step step)
{
	static const char *const paths[] = {"project/project-id", "instance/zone",
					    "instance/service-accounts/default/token"};
	struct fetch f = fetch_plain("GET", "", METADATA_MS);

	f.headers = "Metadata-Flavor: Google";
	f.direct = true;
	f.form = step == GCP_TOKEN ? FETCH_JSON : FETCH_TEXT;
	fetch_want(&f, "access_token");
	fetch_want(&f, "expires_in");
	fetch_want(&f, "@Metadata-Flavor");
	url_begin(&g->url, g->metadata);
	url_add(&g->url, "/computeMetadata/v1/");
	url_add(&g->url, paths[step]);
	f.url = url_end(&g->url);
	must(f.url); /* it is as long as the settings let it be */
	g->step = step;
	survey_ask(s, &f);
}

/* The last part of `projects/1234/zones/europe-west1-b`. */
static bool take_place(struct bytes text, char out[CLOUD_NAME_MAX + 1])
{
	const uint8_t *slash = memrchr(text.at, '/', text.len);

	if (slash)
		text = bytes_of(slash + 1, text.len - (size_t)(slash + 1 - text.at));
	if (text.len == 0 || text.len > CLOUD_NAME_MAX)
		return false;
	memcpy(out, text.at, text.len);
	out[text.len] = '\0';
	return true;
}

/* True when the answer is worth reading; else the round has ended. */
static bool is_metadata(struct gcp_self *g, struct survey *s, const struct fetched *f, bool google)
{
	const char *from = g->metadata;

	/* A page for people in place of a token is an error too, with a status. */
	if (f->status == 0 || f->status == 429 || f->status >= 500)
		survey_fail_fetched(s, from, f);
	else if (!google)
		survey_fail(s,
			    "%s (HTTP %u) is no metadata server of Google: no Metadata-Flavor in "
			    "its answer; is this a machine of Google Cloud?",
			    from, f->status);
	else if (f->status == 404 && g->step == GCP_TOKEN)
		survey_fail(s, "this machine has no service account: give it one with the role "
			       "compute.viewer");
	else if (f->status != 200)
		survey_fail_fetched(s, from, f);
	else
		return true;
	return false;
}

bool gcp_self_answered(struct gcp_self *g, struct survey *s, struct fetched *f)
{
	struct bytes value = BYTES(""), life = BYTES("");
	struct fetched_value v;
	bool google = false, good;

	while (fetched_next(f, &v)) {
		if (v.want == METADATA_VALUE && value.len == 0)
			value = v.text;
		if (v.want == METADATA_LIFE)
			life = v.text;
		if (v.want == METADATA_FLAVOR)
			google = bytes_same(v.text, BYTES("Google"));
	}
	if (!is_metadata(g, s, f, google))
		return false;
	if (g->step == GCP_TOKEN)
		good = bearer_take(&g->token, value, life, s->now_us);
	else
		good = take_place(value, g->step == GCP_ZONE ? g->zone : g->project);
	if (!good)
		survey_fail(s, "%s: an answer that makes no sense", g->metadata);
	return good;
}

bool gcp_self_known(struct gcp_self *g, struct survey *s, bool wanted)
{
	if (!g->project[0])
		ask(g, s, GCP_PROJECT);
	else if (wanted && !g->zone[0])
		ask(g, s, GCP_ZONE);
	else if (!bearer_is_good(&g->token, s->now_us))
		ask(g, s, GCP_TOKEN);
	else
		return true;
	return false;
}
