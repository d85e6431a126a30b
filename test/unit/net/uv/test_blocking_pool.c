/* What may hang: files outside of the data directory, names; and errands that do hang. */
#include "test/unit/net/world_uv.h"

#include <pthread.h>
#include <sys/stat.h>

#include "core/base/limits.h"
#include "net/uv/external_file.h"
#include "net/uv/resolve.h"

static struct event *read_of(struct world *w, struct blocking_pool *all,
			     const struct event_sink *sink, const char *path, uint32_t len)
{
	struct effect e = {.kind = EFFECT_READ};
	uint32_t from = w->count;

	e.disk.file = path;
	e.disk.len = len;
	e.disk.token = 7;
	external_file_read(all, sink, &e);
	struct event *said = world_until(w, EVENT_READ, from);
	assert_int_equal(said->read.token, 7);
	return said;
}

static void what_is_no_file_is_an_error_and_never_a_wait(void **state)
{
	struct world *w = world_open();
	struct blocking_pool *all = blocking_pool_open(&w->loop);
	struct event_sink sink = world_sink(w);
	char pipe_path[64];
	(void)state;

	snprintf(pipe_path, sizeof pipe_path, "/tmp/witan-test-%d", getpid());
	assert_int_equal(mkfifo(pipe_path, 0600), 0);
	assert_int_equal(read_of(w, all, &sink, "/nosuch/file", 9)->read.err, ERR_NOT_FOUND);
	assert_int_equal(read_of(w, all, &sink, "/tmp", 9)->read.err, ERR_REFUSED);
	assert_int_equal(read_of(w, all, &sink, pipe_path, 9)->read.err, ERR_REFUSED);
	unlink(pipe_path);
	blocking_pool_close(all);
	world_close(w);
}

static void a_file_is_read_up_to_the_length_asked_for(void **state)
{
	struct world *w = world_open();
	struct blocking_pool *all = blocking_pool_open(&w->loop);
	struct event_sink sink = world_sink(w);
	char path[64];
	(void)state;

	snprintf(path, sizeof path, "/tmp/witan-test-%d", getpid());
	FILE *f = fopen(path, "we");
	assert_non_null(f);
	fputs("10.0.0.1\n", f);
	fclose(f);
	assert_true(bytes_equal(read_of(w, all, &sink, path, 64)->read.body, BYTES("10.0.0.1\n")));
	assert_true(bytes_equal(read_of(w, all, &sink, path, 4)->read.body, BYTES("10.0")));
	unlink(path);
	blocking_pool_close(all);
	world_close(w);
}

static void a_name_has_addresses_each_once_with_the_port(void **state)
{
	struct world *w = world_open();
	struct blocking_pool *all = blocking_pool_open(&w->loop);
	struct effect e = {.kind = EFFECT_RESOLVE};
	struct resolver r;
	(void)state;

	resolver_init(&r, all, world_sink(w));
	e.resolve.name = "127.0.0.9";
	e.resolve.port = 8081;
	resolver_submit(&r, &e);
	struct event *said = world_until(w, EVENT_RESOLVED, 0);
	assert_int_equal(said->resolved.err, OK);
	assert_int_equal(said->resolved.count, 1);
	blocking_pool_close(all);
	world_close(w);
}

/* Errands that hang until the test lets go. */

static pthread_mutex_t gate = PTHREAD_MUTEX_INITIALIZER;
static uint32_t done_in_time, done_late;

static void hang(struct blocking_task *e)
{
	(void)e;
	pthread_mutex_lock(&gate);
	pthread_mutex_unlock(&gate);
}

static void done(struct blocking_task *e, bool late)
{
	if (late)
		__atomic_add_fetch(&done_late, 1, __ATOMIC_SEQ_CST);
	else
		done_in_time++;
	free(e);
}

static void begin(struct blocking_pool *all, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		struct blocking_task *e = calloc(1, sizeof *e);

		assert_non_null(e);
		*e = (struct blocking_task){.run = hang, .done = done};
		blocking_pool_submit(all, e);
	}
}

static void an_end_does_not_wait_for_errands_that_hang(void **state)
{
	struct world *w = world_open();
	struct blocking_pool *all = blocking_pool_open(&w->loop);
	(void)state;

	begin(all, 10 * BLOCKING_THREADS_MAX);
	while (done_in_time < 10 * BLOCKING_THREADS_MAX) {
		assert_false(w->late);
		uv_run(&w->loop, UV_RUN_ONCE);
	}
	pthread_mutex_lock(&gate);
	begin(all, 10 * BLOCKING_THREADS_MAX);
	blocking_pool_close(all);
	world_close(w);
	pthread_mutex_unlock(&gate);
	while (__atomic_load_n(&done_late, __ATOMIC_SEQ_CST) < 10 * BLOCKING_THREADS_MAX)
		sched_yield();
	assert_int_equal(done_in_time, 10 * BLOCKING_THREADS_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_no_file_is_an_error_and_never_a_wait),
		cmocka_unit_test(a_file_is_read_up_to_the_length_asked_for),
		cmocka_unit_test(a_name_has_addresses_each_once_with_the_port),
		cmocka_unit_test(an_end_does_not_wait_for_errands_that_hang),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
