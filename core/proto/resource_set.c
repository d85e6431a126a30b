/* Parsing and encoding of named resources. */
#include "core/proto/resource_set.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "core/base/text.h"
#include "core/base/text_value.h"

#define ITEM_SIZE 64u
#define BAD_NAME  "a name has up to 27 letters, digits and _, and starts with a letter"
#define BAD_COUNT "expected NAME=COUNT with a whole number up to 1000000000, like gpu=2"
#define DUPLICATE "a resource is named twice"

const struct resource *resource_set_find(const struct resource_set *set, const char *name)
{
	for (uint32_t i = 0; i < set->count; i++)
		if (strcmp(set->items[i].name, name) == 0)
			return &set->items[i];
	return NULL;
}

static int compare_u64(uint64_t a, uint64_t b)
{
	return (a > b) - (a < b);
}

void resource_set_remove_devices(struct resource_set *set, const char *name, uint64_t devices)
{
	const struct resource *found = resource_set_find(set, name);

	if (!found || !(found->devices & devices))
		return;
	const size_t index = (size_t)(found - set->items);
	struct resource *item = &set->items[index];

	item->devices &= ~devices;
	item->count = (uint32_t)__builtin_popcountll(item->devices);
	if (item->count > 0)
		return;
	set->count--;
	memmove(item, item + 1, (set->count - index) * sizeof(*item));
	set->items[set->count] = (struct resource){0};
}

int resource_set_compare(const struct resource_set *a, const struct resource_set *b)
{
	int order = compare_u64(a->count, b->count);

	for (uint32_t i = 0; order == 0 && i < a->count; i++) {
		order = strcmp(a->items[i].name, b->items[i].name);
		order = order ? order : compare_u64(a->items[i].count, b->items[i].count);
		order = order ? order : compare_u64(a->items[i].devices, b->items[i].devices);
	}
	return order;
}

/* --- Parsing --- */

/* A name becomes part of an environment variable. */
static bool name_is_valid(const char *name)
{
	return name[0] >= 'a' && name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_")] == 0;
}

static const char *set_name(struct resource *resource, const char *name, size_t len)
{
	*resource = (struct resource){0};
	if (len > RESOURCE_NAME_MAX_LEN)
		return BAD_NAME;
	for (size_t i = 0; i < len; i++)
		resource->name[i] = (char)tolower((unsigned char)name[i]);
	if (strcmp(resource->name, "gpus") == 0)
		snprintf(resource->name, sizeof(resource->name), RESOURCE_GPU);
	if (!strcmp(resource->name, "cpu") || !strcmp(resource->name, "cpus") ||
	    !strcmp(resource->name, "memory"))
		return "CPU and memory have their own options";
	return name_is_valid(resource->name) ? NULL : BAD_NAME;
}

/* Devices 0 to count - 1. */
static uint64_t first_devices(uint32_t count)
{
	return count < RESOURCE_DEVICES_MAX ? (UINT64_C(1) << count) - 1 : UINT64_MAX;
}

static const char *parse_devices(char *range, struct resource *resource)
{
	char *dash = strchr(range, '-');
	uint32_t first, last;

	if (dash)
		*dash = '\0';
	if (text_to_u32(range, &first) != OK || text_to_u32(dash ? dash + 1 : range, &last) != OK ||
	    first > last || last >= RESOURCE_DEVICES_MAX)
		return "expected device numbers from 0 to 63, like gpu:1 or gpu:2-3";
	resource->count = last - first + 1;
	resource->devices = first_devices(resource->count) << first;
	return NULL;
}

static const char *parse_item(struct bytes item, bool is_offer, struct resource *out)
{
	char text[ITEM_SIZE];

	if (item.len == 0 || item.len >= sizeof(text))
		return BAD_COUNT;
	snprintf(text, sizeof(text), "%.*s", BYTES_ARG(item));
	const size_t len = strcspn(text, "=:");
	const char *error = set_name(out, text, len);
	if (error)
		return error;
	if (is_offer && text[len] == ':')
		return parse_devices(text + len + 1, out);
	if (text[len] != '=' || text_to_u32(text + len + 1, &out->count) != OK ||
	    out->count > RESOURCE_COUNT_MAX)
		return BAD_COUNT;
	if (is_offer && out->count <= RESOURCE_DEVICES_MAX)
		out->devices = first_devices(out->count);
	else if (is_offer && strcmp(out->name, RESOURCE_GPU) == 0)
		return "a worker has at most 64 GPUs";
	return NULL;
}

static const char *insert(struct resource_set *set, const struct resource *resource, bool is_offer)
{
	uint32_t i = 0;

	while (i < set->count && strcmp(set->items[i].name, resource->name) < 0)
		i++;
	struct resource *slot = &set->items[i];
	if (i < set->count && strcmp(slot->name, resource->name) == 0) {
		if (!slot->devices || !resource->devices || (slot->devices & resource->devices))
			return DUPLICATE;
		slot->devices |= resource->devices;
		slot->count += resource->count;
		return NULL;
	}
	if (resource->count == 0)
		return NULL;
	if (set->count == (is_offer ? WORKER_RESOURCES_MAX : JOB_RESOURCES_MAX))
		return is_offer ? "a worker has at most 8 named resources"
				: "a job has at most 4 named resources";
	memmove(slot + 1, slot, (set->count++ - i) * sizeof(*slot));
	*slot = *resource;
	return NULL;
}

static bool is_detection_item(struct bytes item)
{
	return bytes_equal(item, BYTES("auto")) || bytes_equal(item, BYTES("accelerators"));
}

static const char *add_list(struct resource_set *set, const char *list, bool is_offer)
{
	struct bytes rest = bytes_str(list), item;
	struct resource resource;
	const char *error = NULL;

	while (!error && text_list_next(&rest, LIST_COMMAS_OR_BLANKS, &item)) {
		if (is_offer && is_detection_item(item))
			continue;
		error = parse_item(item, is_offer, &resource);
		if (error && is_offer && !memchr(item.data, '=', item.len) &&
		    !memchr(item.data, ':', item.len))
			error = "expected accelerators, auto, or NAME=COUNT like gpu=2";
		if (!error)
			error = insert(set, &resource, is_offer);
	}
	return error;
}

const char *resource_set_parse_offer(const char *text, struct resource_set *out)
{
	out->count = 0;
	return add_list(out, text, true);
}

bool resource_offer_detects_gpus(const char *text)
{
	struct bytes rest = bytes_str(text), item;

	while (text_list_next(&rest, LIST_COMMAS_OR_BLANKS, &item))
		if (is_detection_item(item))
			return true;
	return false;
}

const char *resource_set_parse_request(const char *text, struct resource_set *out)
{
	out->count = 0;
	return text[0] ? add_list(out, text, false) : NULL;
}

const char *resource_request_add_list(char request[RESOURCE_REQUEST_SIZE], const char *list)
{
	struct resource_set set;
	const char *error = resource_set_parse_request(request, &set);
	size_t len = 0;

	if (!error)
		error = add_list(&set, list, false);
	for (uint32_t i = 0; !error && i < set.count; i++)
		len += (size_t)snprintf(request + len, RESOURCE_REQUEST_SIZE - len, "%s%s=%u",
					i ? "," : "", set.items[i].name, set.items[i].count);
	return error;
}

const char *resource_request_add(char request[RESOURCE_REQUEST_SIZE], const char *name,
				 uint32_t count)
{
	struct resource resource;
	char item[ITEM_SIZE];
	const char *error = set_name(&resource, name, strlen(name));

	if (error)
		return error;
	snprintf(item, sizeof(item), "%s=%u", resource.name, count);
	return resource_request_add_list(request, item);
}

/* --- Encoding --- */

void resource_request_decode(struct unpack *u, char request[RESOURCE_REQUEST_SIZE])
{
	char text[RESOURCE_REQUEST_SIZE] = "";

	request[0] = '\0';
	unpack_str(u, text, sizeof(text));
	if (resource_request_add_list(request, text) || strcmp(request, text) != 0)
		unpack_fail(u, ERR_MALFORMED);
}

void resource_set_encode(struct pack *p, const struct resource_set *set)
{
	pack_array(p, 3 * set->count);
	for (uint32_t i = 0; i < set->count; i++) {
		pack_str(p, set->items[i].name);
		pack_u64(p, set->items[i].count);
		pack_u64(p, set->items[i].devices);
	}
}

void resource_set_decode(struct unpack *u, struct resource_set *out)
{
	const uint32_t n = unpack_array(u, 0);

	out->count = 0;
	if (n % 3 != 0)
		unpack_fail(u, ERR_MALFORMED);
	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i += 3) {
		struct resource item = {0};

		unpack_str(u, item.name, sizeof(item.name));
		item.count = unpack_u32(u);
		item.devices = unpack_u64(u);
		if (!name_is_valid(item.name) || item.count > RESOURCE_COUNT_MAX ||
		    (item.devices && (uint32_t)__builtin_popcountll(item.devices) != item.count) ||
		    insert(out, &item, true))
			unpack_fail(u, ERR_MALFORMED);
	}
}

struct device_list_text device_list_text(uint64_t devices)
{
	struct device_list_text out = {""};

	for (size_t len = 0; devices; devices &= devices - 1)
		len += (size_t)snprintf(out.s + len, sizeof(out.s) - len, "%s%d", len ? "," : "",
					__builtin_ctzll(devices));
	return out;
}
