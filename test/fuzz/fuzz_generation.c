/* A generation's record from anywhere: what is taken can be put again, and says the same. */
#include <stddef.h>
#include <stdint.h>

#include "core/base/must.h"
#include "sched/store/raft/generation.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* A tag holds only a part of the id. Real ids are random, but the fuzzer's are not. */
static bool tag_collides(const struct generation *gen)
{
	struct generation other = *gen;
	bool collides = false;

	for (uint32_t i = 0; i < gen->ancestor_count; i++) {
		other.id = gen->ancestors[i];
		collides |= generation_tag(&other) == generation_tag(gen);
	}
	return collides;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct generation g, again;
	struct buffer out;
	enum err err;

	if (generation_decode(bytes_of(data, size), &g) != OK)
		return 0;
	buffer_init(&out, FRAME_MAX);
	err = generation_encode(&g, &out);
	must(err == OK);
	err = generation_decode(buffer_bytes(&out), &again);
	must(err == OK);
	must(generation_compare(&g, &again) == GENERATION_SAME);
	must(generation_tag(&g) == generation_tag(&again));
	must(again.ancestor_count == g.ancestor_count && again.voters.count == g.voters.count);
	must(generation_supersedes(&g, g.store, generation_tag(&g)) == tag_collides(&g));
	for (uint32_t i = 0; i < g.ancestor_count; i++)
		must(generation_has_ancestor(&g, g.ancestors[i]));
	(void)generation_text(&g);
	buffer_fini(&out);
	return 0;
}
