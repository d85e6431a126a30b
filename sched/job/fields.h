/* An encoder shared by job records and the director API. */
#ifndef SCHED_JOB_FIELDS_H
#define SCHED_JOB_FIELDS_H

#include "core/base/pack.h"

/* Append an already encoded array, or an empty array if there are no bytes. */
static inline void field_encode_array(struct pack *p, struct bytes packed)
{
	if (packed.len)
		pack_raw(p, packed);
	else
		pack_array(p, 0);
}

#endif
