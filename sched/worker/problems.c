/* The worker's entries of the problem list. */
#include "sched/api/problem.h"
#include "sched/worker/internal.h"

static void list_keeper(const struct worker *w, struct problem_list *list)
{
	if (keeper_client_has_problem(w))
		problem_add(list, PROBLEM_SELF_TEST_FAILED, "", "%s", w->keeper_problem);
	if (!w->has_keeper)
		return;
	if (w->self_test.result == SELF_TEST_FAILED || w->self_test.result == SELF_TEST_DEGRADED)
		problem_add(list, PROBLEM_SELF_TEST_FAILED, "", "%s", w->self_test.detail);
	if (w->keeper_is_old)
		problem_add_plain(list, PROBLEM_OLD_KEEPER, "");
}

/* A full disk has its own kind, on every role. */
static void list_health(const struct worker *w, struct problem_list *list)
{
	/* ended_us is 0 before the first check, which is no problem yet. */
	if (!w->slots_withdrawn && w->health_check.problem[0] != '\0' &&
	    w->health_check.ended_us != 0)
		problem_add(list, PROBLEM_UNHEALTHY, "", "%s", w->health_check.problem);
	if (!w->slots_withdrawn && tmpdirs_need_new_keeper(w))
		problem_add(list, PROBLEM_UNHEALTHY, "", "%s", TMPDIR_OLD_KEEPER_REASON);
	hooks_list_problems(&w->hooks, list);
}

void worker_list_problems(const struct worker *w, uint64_t now_us, uint64_t wall_us,
			  struct problem_list *list)
{
	(void)now_us;
	(void)wall_us;
	list_keeper(w, list);
	list_health(w, list);
}
