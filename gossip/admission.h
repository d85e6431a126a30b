/* The joins that this node is serving with its whole member list. sync.c refers any further ones to
 * other members. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"

#define ADMITTED_JOINS_MAX 32u

struct admission {
	struct admitted_join {
		struct id id;
		uint64_t expires_us;
		bool has_last_part; /* of the summary */
	} * joins;                  /* ADMITTED_JOINS_MAX entries, allocated on first use */
};

void join_admission_fini(struct admission *admission);
/* Give `id` a place until `expires_us`. One that it already has keeps its expiry. Returns false if
 * all places are taken. */
bool join_admission_admit(struct admission *admission, struct id id, uint64_t now_us,
			  uint64_t expires_us);
/* Call when `id` has been sent the last part of a summary. */
void join_admission_record_last_part(struct admission *admission, struct id id);
/* Call when `id` has been sent node info. After the last part, that ends its join. */
void join_admission_record_node_info(struct admission *admission, struct id id);
