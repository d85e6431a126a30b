/* A group's row and what a job asks of its worker: refused, or held against workers and written again to the same bytes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/director/model/worker_group.h"
#include "sched/director/placement/placement.h"
#include "sched/job/spec.h"
#include "sched/worker/host_load.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void row(struct bytes packed)
{
	struct group_row first, second;
	struct buffer one, two;

	if (group_row_get(packed, &first) != OK)
		return;
	buffer_init(&one, FRAME_MAX);
	buffer_init(&two, FRAME_MAX);
	must(group_row_put(&first, &one) == OK);
	must(group_row_get(buffer_bytes(&one), &second) == OK);
	must(group_row_put(&second, &two) == OK);
	must(bytes_same(buffer_bytes(&one), buffer_bytes(&two)));
	(void)group_row_check("g", &first);
	buffer_fini(&one);
	buffer_fini(&two);
}

static void ask(struct bytes packed)
{
	static const uint8_t none[16];
	struct facts facts = {.roles = ROLE_WORKER, .name = "a", .zone = "b", .labels = "c=d,e=f"};
	char why[PLACE_WHY_MAX];
	struct crew crew;
	struct want w = {0};
	struct unpack u;
	struct hand *h;

	crew_init(&crew, none);
	h = crew_add(&crew, (struct id){{1}});
	facts.id = h->id;
	must(hand_member(h, MEMBER_ALIVE, &facts));
	h->registered = true;
	group_set(&crew, "g", packed);
	w.group = group_want(&crew, "g");
	unpack_init(&u, packed);
	w.on = texts_get(&u, 1);
	must(!place_pick(&crew, &w));
	must(strlen(place_why(&crew, &w, why)) < sizeof(why));
	must(strlen(place_bar_text(&crew, h, &w, why)) < sizeof(why));
	crew_fini(&crew);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char text[512];
	struct load load = {0};
	struct buffer b;

	if (size > JOB_TEXT_MAX)
		return 0;
	row(bytes_of(data, size));
	ask(bytes_of(data, size));
	load_cpu(&load, bytes_of(data, size));
	load_memory(&load, bytes_of(data, size));
	snprintf(text, sizeof(text), "%.*s", (int)size, (const char *)data);
	buffer_init(&b, JOB_TEXT_MAX);
	if (group_members_put(text, POLICY_FIXED_PRIORITY, &b) == OK)
		must(b.len > 0);
	buffer_fini(&b);
	return 0;
}
