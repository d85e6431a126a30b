/* A label request followed by a file of overrides. What a node accepts, it can read after a restart. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/config/label_overrides.h"

#define CONFIGURED "a=1,b=2,a=3"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_valid(const struct label_request *request)
{
	for (struct bytes rest = bytes_str(request->items); rest.len > 0;)
		if (label_problem(request->action, bytes_split(rest, ',', &rest)))
			return false;
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char overrides[LABEL_OVERRIDES_MAX_LEN + 1], file[LABEL_OVERRIDES_MAX_LEN + 2];
	char loaded[LABEL_OVERRIDES_MAX_LEN + 1], labels[LABELS_MAX_LEN + 1];
	struct label_request request;
	struct bytes stored;
	const struct bytes encoded = bytes_split(bytes_of(data, size), 0xff, &stored);

	if (label_overrides_parse(stored, overrides) != OK)
		overrides[0] = '\0';
	if (label_request_decode(encoded, &request) != OK || !is_valid(&request) ||
	    label_overrides_apply(overrides, CONFIGURED, &request) != OK)
		return 0;
	snprintf(file, sizeof(file), "%s\n", overrides);
	must(label_overrides_parse(bytes_str(file), loaded) == OK);
	must(strcmp(loaded, overrides) == 0);
	if (label_overrides_merge(overrides, CONFIGURED, labels) != OK || !request.items[0] ||
	    request.action == LABEL_RESET)
		return 0;
	const struct bytes first = bytes_split(bytes_str(request.items), ',', &stored);

	must((label_find(labels, first).len > 0) == (request.action == LABEL_SET));
	return 0;
}
