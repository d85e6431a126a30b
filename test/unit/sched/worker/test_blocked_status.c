/* Which output goes when status files do not fit on the disk. */
#include "sched/worker/internal.h"
#include "test/unit/sched/worker_world.h"

#define JOB_COUNT 3u

static const char *const outputs[JOB_COUNT] = {
	"spool/c8010000-0000-0000-0000-000000000000.0.1/out",
	"spool/c8020000-0000-0000-0000-000000000000.0.1/out",
	"spool/c8030000-0000-0000-0000-000000000000.0.1/out",
};

static void only_the_largest_output_goes(void **state)
{
	static const char *const texts[JOB_COUNT] = {"small", "much the largest", "small"};
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	for (uint8_t i = 0; i < JOB_COUNT; i++) {
		say_order(w, anna, 4, i + 1);
		child_writes(w, outputs[i], bytes_str(texts[i]));
		keeper_gets(w, &(struct event){
				       .kind = EVENT_EXITED,
				       .exited = {.pid = w->pid, .out_size = strlen(texts[i])}});
		settle(w);
	}
	pass(w, 6 * SECOND);
	restart(w);
	join(w, 4);
	w->disk_holds = true;
	for (uint8_t i = 0; i < JOB_COUNT; i++)
		say_reported(w, anna, 4, i + 1);
	assert_int_equal(w->held_count, JOB_COUNT);
	for (uint8_t i = 0; i < JOB_COUNT; i++)
		w->held[i].disk.err = ERR_NO_SPACE;
	release_disk(w);
	pass(w, SECOND);
	assert_non_null(file_find(w, outputs[0]));
	assert_null(file_find(w, outputs[1]));
	assert_non_null(file_find(w, outputs[2]));
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_largest_output_goes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
