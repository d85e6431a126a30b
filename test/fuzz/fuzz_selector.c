/* Node selectors: a node matches exactly one of `name=value` and `name!=value`. */
#include "core/base/must.h"
#include "core/config/selector.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct selector_node node = {.name = "w1",
					   .zone = "a",
					   .labels =
						   "disk=ssd,gpu_model=A100-80GB,gpu_aliases=big"};
	const struct bytes text = bytes_of(data, size);
	const struct selector selector = selector_parse(text);
	struct selector opposite = selector;

	opposite.negated = !selector.negated;
	must(selector_matches(&node, &selector) != selector_matches(&node, &opposite));
	(void)selector_matches_all(&node, text);
	return 0;
}
