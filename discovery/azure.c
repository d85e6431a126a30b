#include "discovery/azure.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "core/base/must.h"
#include "core/config/config.h"
#include "core/proto/node_info.h"
#include "discovery/azure_identity.h"

#define LIST_MS       20000u
#define ADDRESSES_MAX 32u /* of one interface */

/* Which list is read: with tags there is one, with scale sets one for each. */
enum azure_set { SET_SCHEDULERS, SET_ALL, SETS };

struct azure_tag {
	struct bytes name, value;
};

struct azure {
	struct azure_config config;
	/* All that are wanted, `tags` of them, and behind them that of schedulers. */
	struct azure_tag tag[AZURE_TAGS_MAX + 1];
	uint32_t tags;
	struct azure_self self;
	bool listing; /* the last question was for a list, not for who we are */
	enum azure_set set;
	/* A flexible scale set has no list of its own: its machines stand among all, under names that begin with its. */
	bool flexible[SETS];
	uint32_t found;     /* interfaces of this set, in this round */
	struct buffer page; /* address of the list's next page, terminated; empty: the first */
	struct url url;
	char target[CLOUD_NAME_MAX + 2 * LABELS_MAX_LEN];
};

static const char *scale_set(const struct azure *a)
{
	return a->set == SET_SCHEDULERS ? a->config.scheduler_scale_set : a->config.scale_set;
}

/* ---- the list ---- */

enum {
	LIST_MACHINE,
	LIST_VM,
	LIST_IP,
	LIST_NEXT,
	LIST_CODE,
	LIST_MESSAGE,
	LIST_RETRY_AFTER,
	LIST_TAG, /* the first of them */
};

static bool is_uniform(const struct azure *a)
{
	return scale_set(a)[0] && !a->flexible[a->set];
}

static void make_list_url(struct azure *a)
{
	struct url *u = &a->url;

	url_begin(u, a->config.endpoint);
	url_add(u, "/subscriptions/");
	url_quote(u, bytes_str(a->self.subscription));
	url_add(u, "/resourceGroups/");
	url_quote(u, bytes_str(a->self.group));
	if (is_uniform(a)) {
		url_add(u, "/providers/Microsoft.Compute/virtualMachineScaleSets/");
		url_quote(u, bytes_str(scale_set(a)));
		url_add(u, "/networkInterfaces?api-version=2018-10-01");
	} else {
		url_add(u, "/providers/Microsoft.Network/networkInterfaces?api-version=2018-08-01");
	}
}

static void ask_list(struct azure *a, struct survey *s)
{
	struct fetch f = fetch_plain("GET", "", LIST_MS);
	char paths[(AZURE_TAGS_MAX + 1) * 16 + 2 * LABELS_MAX_LEN], *at = paths;

	f.headers = bearer_header(&a->self.token);
	fetch_want(&f, "value/[]");
	fetch_want(&f, "value/[]/properties/virtualMachine/id");
	fetch_want(&f, "value/[]/properties/ipConfigurations/[]/properties/privateIPAddress");
	fetch_want(&f, "nextLink");
	fetch_want(&f, "error/code");
	fetch_want(&f, "error/message");
	fetch_want(&f, "@Retry-After");
	for (uint32_t i = 0; i <= a->tags && a->tag[i].name.len > 0; i++) {
		fetch_want(&f, at);
		at += 1 + sprintf(at, "value/[]/tags/%.*s", (int)a->tag[i].name.len,
				  (const char *)a->tag[i].name.at);
	}
	must(at <= paths + sizeof(paths));
	make_list_url(a);
	f.form = FETCH_JSON;
	f.url = a->page.len > 0 ? (const char *)a->page.at : url_end(&a->url);
	must(f.url); /* it is as long as the settings let it be */
	survey_ask(s, &f);
}

static void name_target(struct azure *a)
{
	const struct azure_config *c = &a->config;

	snprintf(a->target, sizeof(a->target), "%s%s in %s", c->scale_set[0] ? "scale set " : "",
		 c->scale_set[0] ? c->scale_set : c->tags,
		 a->self.group[0] ? a->self.group : "this resource group");
}

static void ask_next(struct azure *a, struct survey *s)
{
	a->listing = azure_self_known(&a->self, s);
	name_target(a);
	if (a->listing)
		ask_list(a, s);
}

/* What is said of one network interface. */
struct entry {
	uint32_t tags; /* a bit for each that it bears */
	struct bytes vm;
	uint32_t addresses;
	struct bytes address[ADDRESSES_MAX];
};

/* `…/virtualMachines/SET_1a2b3c4d` is a machine of the flexible scale set SET. */
static bool is_of_set(const char *set, struct bytes vm)
{
	size_t len = strlen(set);
	const char *name;

	if (vm.len < len + 10)
		return false;
	name = (const char *)vm.at + vm.len - len - 9;
	return name[-1] == '/' && strncasecmp(name, set, len) == 0 && name[len] == '_';
}

static void entry_end(struct azure *a, struct survey *s, const struct entry *e)
{
	const bool own = a->config.scheduler_tag[0] || a->config.scheduler_scale_set[0];
	const uint32_t all = (1u << a->tags) - 1;
	uint8_t roles = own ? ROLE_WORKER : ROLE_SCHEDULER | ROLE_WORKER;

	/* An interface without a machine is left over from one. */
	if (e->vm.len == 0 || (e->tags & all) != all)
		return;
	if (a->flexible[a->set] && !is_of_set(scale_set(a), e->vm))
		return;
	if (a->set == SET_SCHEDULERS || e->tags > all)
		roles = ROLE_SCHEDULER;
	a->found++;
	for (uint32_t i = 0; i < e->addresses; i++)
		survey_found(s, e->address[i], roles);
}

/* The token goes only where this list came from, whatever the answer says. */
static bool is_next(const struct azure *a, const char *link)
{
	const char *endpoint = a->config.endpoint;
	size_t len = strlen(endpoint);

	if (strncasecmp(link, endpoint, len) != 0)
		return false;
	link += len;
	if (strncmp(link, ":443/", 5) == 0 && strncmp(endpoint, "https:", 6) == 0)
		link += 4;
	if (strncasecmp(link, "/subscriptions/", 15) != 0 || strstr(link, "/.."))
		return false;
	link += 15;
	len = strlen(a->self.subscription);
	if (strncasecmp(link, a->self.subscription, len) != 0 || link[len] != '/')
		return false;
	while (*link > ' ' && *link <= '~')
		link++;
	return *link == '\0';
}

static void list_end(struct azure *a, struct survey *s)
{
	if (a->flexible[a->set] && a->found == 0) {
		a->flexible[a->set] = false;
		survey_fail(s, "resource group %s has no scale set %s, nor machines of one",
			    a->self.group, scale_set(a));
	} else if (a->set == SET_SCHEDULERS) {
		a->set = SET_ALL;
		a->found = 0;
		ask_next(a, s);
	} else {
		if (a->found == 0 && !scale_set(a)[0]) /* not even our own */
			survey_lack(s, "no network interface there bears the tags: those of its "
				       "machine are not its own");
		survey_end(s);
	}
}

static void take_list(struct azure *a, struct survey *s, struct fetched *f)
{
	struct entry e = {.vm = BYTES("")};
	struct fetched_value v;

	buffer_clear(&a->page);
	while (fetched_next(f, &v)) {
		if (v.want == LIST_MACHINE) {
			entry_end(a, s, &e);
			e = (struct entry){.vm = BYTES("")};
		}
		if (v.want == LIST_VM)
			e.vm = v.text;
		if (v.want == LIST_IP && e.addresses < ADDRESSES_MAX)
			e.address[e.addresses++] = v.text;
		if (v.want >= LIST_TAG && v.want <= LIST_TAG + a->tags &&
		    bytes_same(v.text, a->tag[v.want - LIST_TAG].value))
			e.tags |= 1u << (v.want - LIST_TAG);
		if (v.want == LIST_NEXT && v.text.len > 0) {
			buffer_clear(&a->page);
			must(buffer_add(&a->page, v.text) == OK);
			must(buffer_add(&a->page, bytes_of("", 1)) == OK);
		}
	}
	entry_end(a, s, &e);
	if (a->page.len == 0)
		list_end(a, s);
	else if (is_next(a, (const char *)a->page.at))
		ask_next(a, s);
	else
		survey_fail(s, "the list goes on elsewhere, which is not followed: %s",
			    (const char *)a->page.at);
}

static void list_refused(struct azure *a, struct survey *s, struct fetched *f)
{
	struct bytes code = BYTES(""), message = BYTES("");
	struct fetched_value v;

	while (fetched_next(f, &v)) {
		if (v.want == LIST_CODE)
			code = v.text;
		if (v.want == LIST_MESSAGE)
			message = v.text;
		if (v.want == LIST_RETRY_AFTER)
			survey_retry_after(s, v.text);
	}
	if (f->status == 404 && is_uniform(a)) {
		a->flexible[a->set] = true;
		buffer_clear(&a->page);
		ask_next(a, s);
	} else if ((f->status == 429 || f->status == 503) && survey_busy(s)) {
		ask_next(a, s);
	} else if (f->status == 403 && bytes_same(code, BYTES("AuthorizationFailed"))) {
		survey_fail(s,
			    "the identity of this machine may not read the network interfaces of "
			    "resource group %s: give it the role Reader there",
			    a->self.group);
	} else {
		survey_fail(s, "%s: HTTP %u%s%.*s", a->config.endpoint, f->status,
			    message.len > 0 ? ": " : "", (int)message.len,
			    (const char *)message.at);
	}
}

/* ---- the cloud's verbs ---- */

static void azure_begin(void *self, struct survey *s)
{
	struct azure *a = self;

	bearer_begin(&a->self.token);
	a->set = a->config.scheduler_scale_set[0] ? SET_SCHEDULERS : SET_ALL;
	a->found = 0;
	buffer_clear(&a->page);
	ask_next(a, s);
}

static void azure_answered(void *self, struct survey *s, struct fetched *f)
{
	struct azure *a = self;

	if (!a->listing) {
		if (azure_self_answered(&a->self, s, f))
			ask_next(a, s);
	} else if (f->err != OK) {
		survey_fail_fetched(s, a->config.endpoint, f);
	} else if (f->status == 200) {
		take_list(a, s, f);
	} else if (f->status == 401 && bearer_refused(&a->self.token)) {
		ask_next(a, s);
	} else {
		list_refused(a, s, f);
	}
}

static const char *azure_target(const void *self)
{
	const struct azure *a = self;

	return a->target;
}

static void azure_close(void *self)
{
	struct azure *a = self;

	azure_self_fini(&a->self);
	buffer_fini(&a->page);
	url_fini(&a->url);
	free(a);
}

static void take_tags(struct azure *a)
{
	const char *at = a->config.tags;
	struct bytes tag;

	while (config_item(&at, &tag)) {
		struct azure_tag *t = &a->tag[a->tags++];

		must(a->tags <= AZURE_TAGS_MAX); /* checked when they were set */
		t->name = bytes_until(tag, '=', &t->value);
	}
	a->tag[a->tags].name =
		bytes_until(bytes_str(a->config.scheduler_tag), '=', &a->tag[a->tags].value);
}

struct cloud azure_open(const struct azure_config *config)
{
	static const struct cloud_verbs verbs = {"azure", azure_begin, azure_answered, azure_target,
						 azure_close};
	struct azure *a = calloc(1, sizeof(*a));

	must(a);
	must(config->tags[0] || config->scale_set[0]);
	a->config = *config;
	azure_self_init(&a->self, &a->config);
	name_target(a);
	take_tags(a);
	buffer_init(&a->page, FETCH_VALUE_MAX + 1);
	url_init(&a->url);
	return (struct cloud){&verbs, a};
}
