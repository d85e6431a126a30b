/* A set of named, countable resources such as GPUs or licences: what a worker offers, what a job
 * asks for, or what it was given. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/pack.h"

/* Names per worker and per job. The sets are held by value, for every worker and job class. */
#define WORKER_RESOURCES_MAX  8u
#define JOB_RESOURCES_MAX     4u
#define RESOURCE_NAME_MAX_LEN 27u
#define RESOURCE_COUNT_MAX    1000000000u
/* The bits of a device mask. A resource with more units is counted, but has no device numbers. */
#define RESOURCE_DEVICES_MAX 64u
#define RESOURCE_GPU         "gpu"

struct resource {
	char name[RESOURCE_NAME_MAX_LEN + 1];
	uint32_t count;
	uint64_t devices; /* bit N is device N; `count` bits, or none */
};

struct resource_set {
	uint32_t count;
	struct resource items[WORKER_RESOURCES_MAX]; /* sorted by name */
};

/* Returns NULL if the set lacks `name`. */
const struct resource *resource_set_find(const struct resource_set *set, const char *name);
/* Take the devices in the mask out of the item `name`, and remove the item if none is left. */
void resource_set_remove_devices(struct resource_set *set, const char *name, uint64_t devices);
int resource_set_compare(const struct resource_set *a, const struct resource_set *b);

/* The parsers return NULL, or a static error message. Names are folded to lower case. */

/* Parse the `resources` setting. `gpu=2` is devices 0 and 1; `gpu:1, gpu:4-5` selects devices. */
const char *resource_set_parse_offer(const char *text, struct resource_set *out);
/* Whether the setting has the item `auto`, or its synonym `accelerators`. The parser skips them. */
bool resource_offer_detects_gpus(const char *text);
/* Parse a list of NAME=COUNT, without devices. Counts of 0 are dropped. */
const char *resource_set_parse_request(const char *text, struct resource_set *out);

/* A job's request is stored as canonical text, such as "fpga=1,gpu=2". */
#define RESOURCE_REQUEST_SIZE (JOB_RESOURCES_MAX * (RESOURCE_NAME_MAX_LEN + 12u))
/* Add a list of NAME=COUNT, or one resource. `request` is unchanged on failure. */
const char *resource_request_add_list(char request[RESOURCE_REQUEST_SIZE], const char *list);
const char *resource_request_add(char request[RESOURCE_REQUEST_SIZE], const char *name,
				 uint32_t count);
void resource_request_decode(struct unpack *u, char request[RESOURCE_REQUEST_SIZE]);

void resource_set_encode(struct pack *p, const struct resource_set *set);
void resource_set_decode(struct unpack *u, struct resource_set *out);

struct device_list_text {
	char s[3 * RESOURCE_DEVICES_MAX];
};

/* Format a device mask as "0,2,3". */
struct device_list_text device_list_text(uint64_t devices);
