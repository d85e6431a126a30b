/* Azure provider: lists and filters network interfaces through Resource Manager. */
#include "discovery/azure.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/proto/node_info.h"
#include "discovery/azure_identity.h"

#define LIST_TIMEOUT_MS 20000u
/* A scale set has at most 1,000 VMs, with names of up to 64 characters. */
#define VM_NAMES_MAX (128u << 10)

/* The list being read. Tags need only SET_ALL; each scale set needs its own list. */
enum azure_set { SET_SCHEDULERS, SET_ALL, SET_COUNT };

struct azure_tag {
	struct bytes name, value;
};

struct azure {
	const struct config *config;
	/* tag_count required tags, followed by the scheduler tag. */
	struct azure_tag tags[AZURE_TAGS_MAX + 1];
	uint32_t tag_count;
	struct azure_identity identity;
	bool is_listing; /* the request in progress is for a list, not for `identity` */
	enum azure_set set;
	/* A Flexible scale set has no interface list and returns 404. Its VMs are listed first,
	 * and then matched by name among all interfaces of the resource group. An empty or missing
	 * set returns 404 too, so if nothing matches, the set itself is requested. */
	bool flexible[SET_COUNT];
	bool is_checking_set;                /* that request is in progress */
	bool has_vm_names;                   /* this set's VM list has ended or failed */
	struct buffer vm_names;              /* each followed by a slash */
	uint32_t found_count;                /* interfaces matched for this set in this poll */
	char next_link[FETCH_VALUE_MAX + 1]; /* URL of the next page; empty for the first */
	struct url_builder url;
	char target[CLOUD_NAME_MAX + 2 * CLOUD_TAGS_MAX];
};

static const char *scale_set(const struct azure *a)
{
	return a->set == SET_SCHEDULERS ? a->config->azure_scheduler_scale_set
					: a->config->azure_scale_set;
}

/* ---- listing ---- */

enum {
	FIELD_INTERFACE,
	FIELD_VM, /* its id; in a VM list, its name */
	FIELD_IP,
	FIELD_NEXT_LINK,
	FIELD_CODE,
	FIELD_MESSAGE,
	FIELD_RETRY_AFTER,
	FIELD_TAG, /* FIELD_TAG + i is tags[i] */
};

static bool is_uniform(const struct azure *a)
{
	return scale_set(a)[0] && !a->flexible[a->set];
}

static bool is_listing_vms(const struct azure *a)
{
	return a->flexible[a->set] && !a->has_vm_names;
}

static void add_resource_group_id(struct azure *a)
{
	url_add_escaped(&a->url, "/subscriptions/", bytes_str(a->identity.subscription));
	url_add_escaped(&a->url, "/resourceGroups/", bytes_str(a->identity.resource_group));
}

static void add_scale_set_path(struct azure *a)
{
	url_add_escaped(&a->url, "/providers/Microsoft.Compute/virtualMachineScaleSets/",
			bytes_str(scale_set(a)));
}

static void build_list_url(struct azure *a)
{
	struct url_builder *url = &a->url;

	url_begin(url, a->config->azure_endpoint);
	add_resource_group_id(a);
	if (a->is_checking_set) {
		add_scale_set_path(a);
		url_add(url, "?api-version=2022-08-01");
	} else if (is_listing_vms(a)) {
		url_add(url, "/providers/Microsoft.Compute/virtualMachines?api-version=2022-08-01"
			     "&$filter=%27virtualMachineScaleSet/id%27%20eq%20%27");
		add_resource_group_id(a);
		add_scale_set_path(a);
		url_add(url, "%27");
	} else if (is_uniform(a)) {
		add_scale_set_path(a);
		url_add(url, "/networkInterfaces?api-version=2018-10-01");
	} else {
		url_add(url,
			"/providers/Microsoft.Network/networkInterfaces?api-version=2018-08-01");
	}
}

static void request_list(struct azure *a, struct poller *poller)
{
	struct fetch_request request = fetch_request_make("GET", "", LIST_TIMEOUT_MS);
	char paths[(AZURE_TAGS_MAX + 1) * 16 + 2 * CLOUD_TAGS_MAX], *cursor = paths;

	request.headers = access_token_header(&a->identity.token);
	fetch_request_add_path(&request, "value/[]");
	fetch_request_add_path(&request, is_listing_vms(a)
						 ? "value/[]/name"
						 : "value/[]/properties/virtualMachine/id");
	fetch_request_add_path(
		&request, "value/[]/properties/ipConfigurations/[]/properties/privateIPAddress");
	fetch_request_add_path(&request, "nextLink");
	fetch_request_add_path(&request, "error/code");
	fetch_request_add_path(&request, "error/message");
	fetch_request_add_path(&request, "@Retry-After");
	for (uint32_t i = 0; i <= a->tag_count && a->tags[i].name.len > 0; i++) {
		fetch_request_add_path(&request, cursor);
		cursor += 1 + sprintf(cursor, "value/[]/tags/~%.*s", BYTES_ARG(a->tags[i].name));
	}
	must(cursor <= paths + sizeof(paths));
	build_list_url(a);
	request.format = FETCH_JSON;
	request.url = a->next_link[0] ? a->next_link : url_end(&a->url);
	must(request.url); /* the settings bound its length */
	poller_request(poller, &request);
}

static void format_target(struct azure *a)
{
	const struct config *config = a->config;

	snprintf(a->target, sizeof(a->target), "%s%s in %s",
		 config->azure_scale_set[0] ? "scale set " : "",
		 config->azure_scale_set[0] ? config->azure_scale_set : config->azure_tags,
		 a->identity.resource_group[0] ? a->identity.resource_group
					       : "this resource group");
}

static void request_next(struct azure *a, struct poller *poller)
{
	a->is_listing = azure_identity_resolve(&a->identity, poller);
	format_target(a);
	if (a->is_listing)
		request_list(a, poller);
}

/* The fields collected for one network interface. */
struct interface_entry {
	uint32_t tag_mask; /* bit i: it has tags[i] */
	struct bytes vm_id;
	struct fetch_response values; /* from its first field on, to read the addresses */
};

static void add_vm_name(struct azure *a, struct poller *poller, struct bytes name)
{
	if (buffer_append(&a->vm_names, name) != OK ||
	    buffer_append(&a->vm_names, BYTES("/")) != OK)
		poller_mark_incomplete(poller, "scale set %s has too many VMs", scale_set(a));
}

static bool has_prefix_ignoring_case(struct bytes text, struct bytes prefix)
{
	return text.len >= prefix.len &&
	       strncasecmp((const char *)text.data, (const char *)prefix.data, prefix.len) == 0;
}

/* A VM that the scale set SET created is named like SET_1a2b3c4d, and is recognized even if the VM
 * list failed. One that was attached can have any name. */
static bool is_in_flexible_set(const struct azure *a, struct bytes vm_id)
{
	struct bytes set = bytes_str(scale_set(a)), rest = buffer_bytes(&a->vm_names), name = vm_id;

	while (vm_id.len > 0)
		name = bytes_split(vm_id, '/', &vm_id);
	if (name.len == set.len + 9 && name.data[set.len] == '_' &&
	    has_prefix_ignoring_case(name, set))
		return true;
	while (rest.len > 0) {
		struct bytes member = bytes_split(rest, '/', &rest);

		if (member.len == name.len && has_prefix_ignoring_case(name, member))
			return true;
	}
	return false;
}

static void report_entry(struct azure *a, struct poller *poller,
			 const struct interface_entry *entry)
{
	const bool has_marked_schedulers =
		a->config->azure_scheduler_tag[0] || a->config->azure_scheduler_scale_set[0];
	const uint32_t required_mask = (1u << a->tag_count) - 1;
	uint8_t roles = has_marked_schedulers ? ROLE_WORKER : ROLE_SCHEDULER | ROLE_WORKER;
	struct fetch_response values = entry->values;
	struct fetch_value value;

	/* An interface without a VM is left over from a deleted one. */
	if (entry->vm_id.len == 0 || (entry->tag_mask & required_mask) != required_mask)
		return;
	if (a->flexible[a->set] && !is_in_flexible_set(a, entry->vm_id))
		return;
	if (a->set == SET_SCHEDULERS || entry->tag_mask > required_mask)
		roles = ROLE_SCHEDULER;
	a->found_count++;
	while (fetch_response_next(&values, &value) && value.path_index != FIELD_INTERFACE)
		if (value.path_index == FIELD_IP)
			poller_add_address(poller, value.text, roles);
}

/* Follow nextLink only within the same endpoint and subscription, because the request carries the
 * access token. */
static bool is_trusted_next_link(const struct azure *a, const char *link)
{
	const char *endpoint = a->config->azure_endpoint;
	size_t len = strlen(endpoint);

	if (strncasecmp(link, endpoint, len) != 0)
		return false;
	link += len;
	if (strncmp(link, ":443/", 5) == 0 && strncmp(endpoint, "https:", 6) == 0)
		link += 4;
	if (strncasecmp(link, "/subscriptions/", 15) != 0 || strstr(link, "/.."))
		return false;
	link += 15;
	len = strlen(a->identity.subscription);
	if (strncasecmp(link, a->identity.subscription, len) != 0 || link[len] != '/')
		return false;
	while (*link > ' ' && *link <= '~')
		link++;
	return *link == '\0';
}

static void begin_set(struct azure *a, struct poller *poller, enum azure_set set)
{
	a->set = set;
	a->found_count = 0;
	a->has_vm_names = false;
	a->is_checking_set = false;
	buffer_clear(&a->vm_names);
	a->next_link[0] = '\0';
	request_next(a, poller);
}

static void finish_set(struct azure *a, struct poller *poller)
{
	if (a->set == SET_SCHEDULERS) {
		begin_set(a, poller, SET_ALL);
		return;
	}
	if (a->found_count == 0 && !scale_set(a)[0]) /* not even this node matched */
		poller_mark_incomplete(poller,
				       "no network interface matches azure_tags; interfaces do not "
				       "inherit the tags of their VM");
	poller_finish(poller);
}

static void finish_list(struct azure *a, struct poller *poller)
{
	if (is_listing_vms(a)) {
		a->has_vm_names = true;
		a->next_link[0] = '\0';
		request_next(a, poller);
	} else if (a->flexible[a->set] && a->found_count == 0) {
		a->flexible[a->set] = false; /* it may be a Uniform set that grows again */
		a->is_checking_set = true;
		request_next(a, poller);
	} else {
		finish_set(a, poller);
	}
}

/* A missing set fails the poll, unless the schedulers have been listed already. */
static void handle_missing_set(struct azure *a, struct poller *poller)
{
	char error[FETCH_ERROR_MAX];

	snprintf(error, sizeof(error), "resource group %s has no scale set %s",
		 a->identity.resource_group, scale_set(a));
	if (a->set == SET_ALL && a->config->azure_scheduler_scale_set[0]) {
		poller_mark_incomplete(poller, "%s", error);
		poller_finish(poller);
	} else {
		poller_fail(poller, "%s", error);
	}
}

static void handle_page(struct azure *a, struct poller *poller, struct fetch_response *response)
{
	struct interface_entry entry = {.vm_id = BYTES(""), .values = *response};
	struct fetch_value value;

	bytes_to_string(fetch_response_find(response, FIELD_NEXT_LINK), a->next_link,
			sizeof(a->next_link));
	while (fetch_response_next(response, &value)) {
		if (value.path_index == FIELD_INTERFACE) {
			report_entry(a, poller, &entry);
			entry = (struct interface_entry){.vm_id = BYTES(""), .values = *response};
		}
		if (value.path_index == FIELD_VM && is_listing_vms(a))
			add_vm_name(a, poller, value.text);
		else if (value.path_index == FIELD_VM)
			entry.vm_id = value.text;
		if (value.path_index >= FIELD_TAG && value.path_index <= FIELD_TAG + a->tag_count &&
		    bytes_equal(value.text, a->tags[value.path_index - FIELD_TAG].value))
			entry.tag_mask |= 1u << (value.path_index - FIELD_TAG);
	}
	report_entry(a, poller, &entry);
	if (!a->next_link[0])
		finish_list(a, poller);
	else if (is_trusted_next_link(a, a->next_link))
		request_next(a, poller);
	else
		poller_fail(poller,
			    "not following a nextLink outside the configured endpoint and "
			    "subscription: %s",
			    a->next_link);
}

static void handle_list_error(struct azure *a, struct poller *poller,
			      struct fetch_response *response)
{
	const struct bytes code = fetch_response_find(response, FIELD_CODE);
	const struct bytes message = fetch_response_find(response, FIELD_MESSAGE);
	struct fetch_value value;

	while (fetch_response_next(response, &value))
		if (value.path_index == FIELD_RETRY_AFTER)
			poller_retry_after(poller, value.text);
	if (response->status == 404 && a->is_checking_set) {
		handle_missing_set(a, poller);
	} else if (response->status == 404 && is_uniform(a)) {
		a->flexible[a->set] = true;
		a->next_link[0] = '\0';
		request_next(a, poller);
	} else if ((response->status == 429 || response->status == 503) &&
		   poller_try_backoff(poller)) {
		request_next(a, poller);
	} else if (a->is_checking_set) {
		poller_mark_incomplete(
			poller,
			"scale set %s is empty or missing, and cannot be read: HTTP %u %.*s",
			scale_set(a), response->status, BYTES_ARG(code));
		finish_set(a, poller);
	} else if (is_listing_vms(a)) {
		poller_mark_incomplete(poller,
				       "cannot list the VMs attached to scale set %s: HTTP %u %.*s",
				       scale_set(a), response->status, BYTES_ARG(code));
		finish_list(a, poller);
	} else if (response->status == 403 && bytes_equal(code, BYTES("AuthorizationFailed"))) {
		poller_fail(poller,
			    "the identity of this machine may not read the network interfaces of "
			    "resource group %s: give it the role Reader there",
			    a->identity.resource_group);
	} else {
		poller_fail(poller, "%s: HTTP %u%s%.*s", a->config->azure_endpoint,
			    response->status, message.len > 0 ? ": " : "", BYTES_ARG(message));
	}
}

/* ---- provider_ops ---- */

static void begin_poll(void *context, struct poller *poller)
{
	struct azure *a = context;

	access_token_begin_poll(&a->identity.token);
	begin_set(a, poller, a->config->azure_scheduler_scale_set[0] ? SET_SCHEDULERS : SET_ALL);
}

static void handle_response(void *context, struct poller *poller, struct fetch_response *response)
{
	struct azure *a = context;

	if (!a->is_listing) {
		if (azure_identity_handle_response(&a->identity, poller, response))
			request_next(a, poller);
	} else if (response->err != OK) {
		poller_fail_response(poller, a->config->azure_endpoint, response);
	} else if (response->status == 200 && a->is_checking_set) {
		finish_set(a, poller);
	} else if (response->status == 200) {
		handle_page(a, poller, response);
	} else if (response->status == 401 && access_token_invalidate(&a->identity.token)) {
		request_next(a, poller);
	} else {
		handle_list_error(a, poller, response);
	}
}

static void azure_close(void *context)
{
	struct azure *a = context;

	azure_identity_fini(&a->identity);
	buffer_fini(&a->vm_names);
	url_fini(&a->url);
	free(a);
}

static void parse_tags(struct azure *a)
{
	const char *cursor = a->config->azure_tags;
	struct bytes tag;

	while (config_next_item(&cursor, &tag)) {
		struct azure_tag *parsed = &a->tags[a->tag_count++];

		must(a->tag_count <= AZURE_TAGS_MAX); /* validated with the configuration */
		parsed->name = bytes_split(tag, '=', &parsed->value);
	}
	a->tags[a->tag_count].name = bytes_split(bytes_str(a->config->azure_scheduler_tag), '=',
						 &a->tags[a->tag_count].value);
}

struct discovery_provider azure_open(const struct config *config,
				     const struct azure_environment *environment)
{
	static const struct provider_ops ops = {"azure", begin_poll, handle_response, azure_close};
	struct azure *a = must_calloc(1, sizeof(*a));

	must(config->azure_tags[0] || config->azure_scale_set[0]);
	a->config = config;
	azure_identity_init(&a->identity, config, environment);
	format_target(a);
	parse_tags(a);
	buffer_init(&a->vm_names, VM_NAMES_MAX);
	url_init(&a->url);
	return (struct discovery_provider){&ops, a, a->target};
}
