/* The limits of one owner, as stored under `limit/KEY` (sched/shared/auth/owner.h), and the defaults under
 * `limit/default`. An owner's own value overrides the default, limit by limit. */
#pragma once

#include "core/base/text.h"
#include "core/proto/resource_set.h"
#include "sched/shared/auth/owner.h"

#define LIMITS_DEFAULT_OWNER "default"
#define LIMIT_RESOURCES_MAX  16u

/* Wire format, as are the special values below. */
enum limit_kind {
	LIMIT_RUNNING,
	LIMIT_QUEUED,
	LIMIT_CPU,
	LIMIT_MEMORY,
	LIMIT_PRIORITY,
	LIMIT_STORED_FILES,
	LIMIT_DEFAULT_TIMEOUT,
	LIMIT_MAX_TIMEOUT,
	LIMIT_WEIGHT,
	LIMIT_FAIR_SHARE, /* 0 or 1 */
	LIMIT_HALF_LIFE,
	LIMIT_DEFAULT_MEMORY,
	LIMIT_KIND_COUNT,
};

#define LIMIT_UNSET     UINT64_MAX       /* the default applies; in a change, keep the value */
#define LIMIT_UNLIMITED (UINT64_MAX - 1) /* overrides a default */
#define LIMIT_REMOVE    (UINT64_MAX - 2) /* only in a change */

static inline bool limit_is_number(uint64_t value)
{
	return value < LIMIT_REMOVE;
}

enum limit_unit {
	LIMIT_UNIT_COUNT,
	LIMIT_UNIT_CPU_PERCENT,
	LIMIT_UNIT_BYTES,
	LIMIT_UNIT_MS,
	LIMIT_UNIT_BOOL,
};

struct limit_info {
	const char *name; /* the flag without dashes */
	const char *api_name;
	enum limit_unit unit;
	uint64_t min, max;
	bool is_setting;   /* of fair share; it cannot be unlimited */
	bool default_only; /* it applies to the whole cluster */
};

extern const struct limit_info limit_infos[LIMIT_KIND_COUNT];

struct resource_limit {
	char name[RESOURCE_NAME_MAX_LEN + 1];
	uint64_t value;
};

struct owner_limits {
	uint64_t values[LIMIT_KIND_COUNT];
	uint32_t resource_count;
	struct resource_limit resources[LIMIT_RESOURCES_MAX];
};

/* With every value unset. */
struct owner_limits owner_limits_empty(void);
bool owner_limits_is_empty(const struct owner_limits *limits);
bool owner_limits_equal(const struct owner_limits *a, const struct owner_limits *b);

/* LIMIT_KIND_COUNT if there is no such limit. */
enum limit_kind limit_kind_find(const char *name);
/* For display, such as 2, 8GiB, 90m or unlimited. */
struct text_short limit_text(enum limit_unit unit, uint64_t value);

/* The value in force: a number or LIMIT_UNLIMITED. Either record may be NULL. */
uint64_t owner_limits_value(const struct owner_limits *own, const struct owner_limits *defaults,
			    enum limit_kind kind);
/* NULL if `limits` is NULL or does not name the resource. */
const struct resource_limit *owner_limits_find_resource(const struct owner_limits *limits,
							const char *name);

/* These return NULL, or a static error message. */
const char *owner_limits_set_resource(struct owner_limits *limits, const char *name,
				      uint64_t value);
const char *owner_limits_apply_change(struct owner_limits *limits,
				      const struct owner_limits *change);

/* The values that are set, as `running=2 gpu=1`, cut to fit. Returns `out`. */
const char *owner_limits_text(const struct owner_limits *limits, char *out, size_t size);

/* A record and a change have the same encoding. The decoder checks the ranges. */
void owner_limits_pack(struct pack *p, const struct owner_limits *limits);
void owner_limits_unpack(struct unpack *u, struct owner_limits *out);
MUST_USE enum err owner_limits_encode(const struct owner_limits *limits, struct buffer *out);
MUST_USE enum err owner_limits_decode(struct bytes record, struct owner_limits *out);

/* `key` is an owner's key or LIMITS_DEFAULT_OWNER. Empty if the map has no such record. */
struct owner_limits owner_limits_read(const struct kv *map, const char *key);

/* The bytes that the owner may have in the file store, or UINT64_MAX. */
uint64_t owner_limits_stored_files(const struct kv *map, const struct owner *owner);
