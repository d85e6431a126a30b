/* A group's row and what a job asks of its worker: refused, or held against workers and written again to the same bytes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/director/model/worker_group.h"
#include "sched/director/placement/placement.h"
#include "sched/shared/job/spec/spec.h"
#include "sched/worker/host_load.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void row(struct bytes packed)
{
	struct group_record first, second;
	struct buffer one, two;

	if (group_record_decode(packed, &first) != OK)
		return;
	buffer_init(&one, FRAME_MAX);
	buffer_init(&two, FRAME_MAX);
	must(group_record_encode(&first, &one) == OK);
	must(group_record_decode(buffer_bytes(&one), &second) == OK);
	must(group_record_encode(&second, &two) == OK);
	must(bytes_equal(buffer_bytes(&one), buffer_bytes(&two)));
	(void)group_record_validate("g", &first);
	buffer_fini(&one);
	buffer_fini(&two);
}

static void ask(struct bytes packed)
{
	struct node_info facts = {
		.roles = ROLE_WORKER, .name = "a", .zone = "b", .labels = "c=d,e=f"};
	char why[PLACEMENT_REASON_MAX];
	struct worker_table crew;
	struct placement_requirements w = {0};
	struct unpack u;
	struct worker_entry *h;

	worker_table_init(&crew);
	h = worker_table_add(&crew, (struct id){{1}});
	facts.id = h->id;
	must(worker_entry_update_member(h, MEMBER_ALIVE, &facts));
	h->registered = true;
	worker_group_set(&crew, "g", packed);
	w.group = worker_group_ref(&crew, "g");
	unpack_init(&u, packed);
	w.constraints = string_array_decode(&u, 1);
	must(!placement_select(&crew, &w));
	must(strlen(placement_pending_reason(&crew, &w, why)) < sizeof(why));
	must(strlen(placement_reject_reason(&crew, h, &w, why)) < sizeof(why));
	worker_table_fini(&crew);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char text[512];
	struct host_load load = {0};
	struct buffer b;

	if (size > JOB_TEXT_MAX)
		return 0;
	row(bytes_of(data, size));
	ask(bytes_of(data, size));
	host_load_update_cpu(&load, bytes_of(data, size));
	host_load_update_memory(&load, bytes_of(data, size));
	snprintf(text, sizeof(text), "%.*s", (int)size, (const char *)data);
	buffer_init(&b, JOB_TEXT_MAX);
	if (group_members_encode(text, POLICY_FIXED_PRIORITY, &b) == OK)
		must(b.len > 0);
	buffer_fini(&b);
	return 0;
}
