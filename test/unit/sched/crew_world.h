/* Some workers, as the director knows them, without a director. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "sched/director/model/worker_group.h"
#include "sched/director/placement/choice.h"
#include "sched/shared/job/spec/spec.h"

/* Worker `n` is called w`n`. */
static inline struct worker_entry *hand(struct worker_table *crew, uint8_t n, uint32_t slots,
					const char *zone, const char *labels)
{
	struct worker_entry *h = worker_table_add(crew, (struct id){{n}});
	struct attach_request a = {.node = h->id, .slots = slots, .capabilities = EXEC_CAPS_ALWAYS};
	struct node_info facts = {.id = h->id, .roles = ROLE_WORKER};

	snprintf(facts.name, sizeof(facts.name), "w%u", n);
	snprintf(facts.zone, sizeof(facts.zone), "%s", zone);
	snprintf(facts.labels, sizeof(facts.labels), "%s", labels);
	if (worker_entry_update_member(h, MEMBER_ALIVE, &facts))
		crew->version++;
	h->registered = true;
	worker_entry_attach(h, &a, &(struct peer){.id = h->id, .link = n}, 0);
	worker_entry_move_session(h, WORKER_SESSION_RECONCILED);
	return h;
}

/* `zone=eu disk=ssd` as a job says it; it lives until the next call but three. */
static inline struct bytes on(const char *text)
{
	static struct buffer kept[4];
	static uint32_t turn;
	struct buffer *b = &kept[turn++ % 4];
	const char *word[16];
	uint32_t count = 0;
	char copy[256];

	snprintf(copy, sizeof(copy), "%s", text);
	for (char *at = strtok(copy, " "); at; at = strtok(NULL, " "))
		word[count++] = at;
	buffer_fini(b);
	buffer_init(b, JOB_TEXT_MAX);
	assert_int_equal(string_array_encode(word, count, b), OK);
	return count ? buffer_bytes(b) : (struct bytes){0};
}

static inline struct worker_group *group(struct worker_table *crew, const char *name,
					 enum group_policy policy, const char *members,
					 const char *labels, uint32_t max_active)
{
	struct group_record row = {
		.policy = policy, .max_active = max_active, .constraints = on(labels)};
	struct buffer packed, b;

	buffer_init(&b, JOB_TEXT_MAX);
	buffer_init(&packed, JOB_TEXT_MAX);
	assert_int_equal(group_members_encode(members, policy, &b), OK);
	row.members = buffer_bytes(&b);
	assert_int_equal(group_record_encode(&row, &packed), OK);
	worker_group_set(crew, name, buffer_bytes(&packed));
	buffer_fini(&b);
	buffer_fini(&packed);
	return worker_group_find(crew, name);
}

/* Who is chosen `count` times, as their numbers in a row; nobody's job ends. */
static inline const char *picks(struct worker_table *crew, const struct placement_requirements *w,
				uint32_t count)
{
	static char text[64];

	text[0] = '\0';
	for (uint32_t i = 0; i < count; i++) {
		struct worker_entry *h = placement_select(crew, w);

		snprintf(text + i, sizeof(text) - i, "%u", h ? h->id.b[0] : 0);
		if (!h)
			continue;
		assert_int_equal(placement_check(crew, h, w), PLACEMENT_OK);
		choice_record(w->group, h);
		h->used_slots++;
	}
	return text;
}
