/* Node selectors. Whatever the value, a node matches exactly one of `name=value` and `name!=value`. */
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/config/selector.h"
#include "test/fuzz/accepted.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct selector_node node = {
	.name = "w1", .zone = "a", .labels = "disk=ssd,gpu_model=A100-80GB,gpu_aliases=big"};

static bool matches(const char *name, const char *relation, struct bytes value)
{
	AUTO_BUFFER text = BUFFER_INIT(FRAME_MAX);

	buffer_must_append(&text, bytes_str(name));
	buffer_must_append(&text, bytes_str(relation));
	buffer_must_append(&text, value);
	const struct selector selector = selector_parse(buffer_bytes(&text));

	return selector_matches(&node, &selector);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const names[] = {"node", "disk", SELECTOR_ANY, SELECTOR_GPU_TYPE, NULL};
	const struct bytes input = bytes_of(data, size);

	for (const char *const *name = names; *name; name++)
		must(matches(*name, "=", input) != matches(*name, "!=", input));
	SOMETIMES(selector_matches_all(&node, input) && size > 0);
	return 0;
}
