/* Without cgroups, an ended job's orphans are found by their environment, which exec hides briefly. */
#include "test/unit/sched/keeper_world.h"

#define ROUNDS 12u

static void an_orphan_in_exec_ends_with_its_job(void **state)
{
	struct world *w = *state;

	spawn_shell(w, 1, "sleep 1000"); /* so that no orphan is killed for its age */
	hear_until(w, KEEPER_SPAWNED);
	for (uint32_t i = 0; i < ROUNDS; i++) {
		char name[16], path[128], script[512];

		snprintf(name, sizeof(name), "alive%u", i);
		const int fd = make_pipe(w, name, path);

		snprintf(script, sizeof(script),
			 "exec 9>%s; echo x >&9; loop='exec /bin/sh -c \"$0\" \"$0\"'; "
			 "for i in 1 2 3 4 5 6 7 8; do setsid sh -c \"$loop\" \"$loop\" & done; "
			 "sleep 0.1",
			 path);
		spawn_shell(w, (uint8_t)(2 + i), script);
		pipe_says(fd);
		hear_until(w, KEEPER_EXITED);
		pipe_ends(fd);
		close(fd);
	}
	kill_job(w, 1, true);
	hear_until(w, KEEPER_EXITED);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		WITH_KEEPER(an_orphan_in_exec_ends_with_its_job),
	};

	begin(argc, argv);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
