/* Which jobs are those of a node's own user. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "sched/shared/proto/messages/job_authors.h"

enum {
	ROOT,
	ALICE,
	BOB,
	UNNAMED,
	LOGIN_ALICE,
	LINKED_TO_ALICE,
	LINKED_TO_BOB,
	DEV,
	UNKNOWN,
	AUTHORS
};

static const struct job_author authors[AUTHORS] = {
	[ROOT] = {.is_known = true},
	[ALICE] = {.is_known = true, .uid = 1001, .account = "alice"},
	[BOB] = {.is_known = true, .uid = 1000, .account = "bob"},
	[UNNAMED] = {.is_known = true, .uid = 1000},
	[LOGIN_ALICE] = {.is_known = true, .uid = 1000, .login = "alice"},
	[LINKED_TO_ALICE] = {.is_known = true, .uid = 1001, .login = "ci", .account = "alice"},
	[LINKED_TO_BOB] = {.is_known = true, .uid = 1000, .login = "ci", .account = "bob"},
	[DEV] = {.is_known = true, .uid = 0x80000001, .login = DEV_LOGIN},
	[UNKNOWN] = {.is_known = false}};

#define OF(author)  (1u << (author))
#define LOCAL_USERS (OF(ROOT) | OF(ALICE) | OF(BOB) | OF(UNNAMED))

static const struct {
	struct node_user user;
	unsigned own;
} nodes[] = {
	{{.uid = 1000, .account = "alice"}, OF(ROOT) | OF(ALICE) | OF(LINKED_TO_ALICE)},
	{{.uid = 1000, .account = "alice", .shares_key = true}, LOCAL_USERS | OF(LINKED_TO_ALICE)},
	{{.uid = 1000}, OF(ROOT) | OF(UNNAMED)},
	{{.uid = 1001}, OF(ROOT)},
	{{.uid = 0, .account = "root"}, OF(ROOT)},
	{{.uid = 0, .account = "root", .login = DEV_LOGIN, .shares_key = true},
	 LOCAL_USERS | OF(DEV)},
};

enum { NODES = sizeof(nodes) / sizeof(*nodes) };

static unsigned own_authors(const struct node_user *user)
{
	unsigned own = 0;

	for (int i = 0; i < AUTHORS; i++)
		own |= job_author_is_own(&authors[i], user) ? OF(i) : 0;
	return own;
}

static void own_user_is_whoever_can_read_the_keys_anyway(void **state)
{
	(void)state;
	for (int n = 0; n < NODES; n++)
		assert_int_equal(own_authors(&nodes[n].user), nodes[n].own);
}

static void job_has_no_more_access_than_either_author(void **state)
{
	(void)state;
	for (int n = 0; n < NODES; n++)
		for (int i = 0; i < AUTHORS * AUTHORS; i++) {
			const int submitter = i / AUTHORS, writer = i % AUTHORS;
			const struct job_authors job = {authors[submitter], authors[writer]};
			const unsigned both = OF(submitter) | OF(writer);

			assert_int_equal(job_authors_are_own(&job, &nodes[n].user),
					 (nodes[n].own & both) == both);
		}
}

static void intersection_trusts_nobody_whom_either_node_isolates(void **state)
{
	(void)state;
	for (int a = 0; a < NODES; a++)
		for (int b = 0; b < NODES; b++) {
			struct node_user user = nodes[a].user;

			node_user_intersect(&user, &nodes[b].user);
			assert_int_equal(own_authors(&user) & ~(nodes[a].own & nodes[b].own), 0);
			assert_true(a != b || node_user_equal(&user, &nodes[a].user));
		}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(own_user_is_whoever_can_read_the_keys_anyway),
		cmocka_unit_test(job_has_no_more_access_than_either_author),
		cmocka_unit_test(intersection_trusts_nobody_whom_either_node_isolates),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
