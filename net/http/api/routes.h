/* The route table, which drives both the dispatch and the OpenAPI document. */
#pragma once

#include "net/http/api/call.h"

struct api_route {
	const char *method;
	const char *path; /* with at most one {parameter}, which matches one segment */
	const char *tag;  /* the section of the document */
	const struct api_operation *operation;
};

/* Ends with an entry without a method. A literal path precedes a parameter that would match it. */
extern const struct api_route api_routes[];
