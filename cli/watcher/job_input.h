/* What a job watcher's command gets: which events, and their JSON. */
#pragma once

#include <stdio.h>

#include "core/proto/listing_query.h"
#include "sched/shared/api/job_events.h"

struct job_event_filter {
	uint32_t types;             /* a bit for each enum job_event_type; 0 for all */
	struct listing_query query; /* its user, name and kind */
	char calendar[NAME_MAX_LEN + 1];
	bool mail_only;
};

/* Add the types in a list that commas separate. Returns false if one is unknown. */
bool job_input_select_types(struct job_event_filter *filter, const char *list);
/* A gap passes every filter. */
bool job_input_matches(const struct job_event_filter *filter, const struct job_event *event);
void job_input_write(const struct job_event *event, FILE *out);
