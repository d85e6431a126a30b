/* A large append reaches the disk thread without a copy, and completes with the fate of its file. */
#include "test/unit/net/world_uv.h"

#include <signal.h>
#include <sys/resource.h>

#include "core/machine/outbox.h"
#include "net/uv/disk.h"

#define CHUNK_LEN (256u << 10)
#define FILE_NAME "partial"

static struct {
	struct world *world;
	char path[32];
	struct data_dir dir;
	struct disk_driver *disk;
	struct outbox *outbox;
	uint8_t chunk[CHUNK_LEN];
} f;

static int set_up(void **state)
{
	char error[DATA_DIR_ERROR_MAX];

	(void)state;
	f.world = world_open();
	strcpy(f.path, "/tmp/witan-append-XXXXXX");
	assert_non_null(mkdtemp(f.path));
	assert_int_equal(data_dir_open(&f.dir, f.path, error), OK);
	f.disk = disk_driver_open(&f.world->loop, &f.dir, world_sink(f.world));
	f.outbox = outbox_open();
	for (size_t i = 0; i < CHUNK_LEN; i++)
		f.chunk[i] = (uint8_t)(i % 251);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	outbox_close(f.outbox);
	disk_driver_close(f.disk);
	world_close(f.world);
	unlinkat(f.dir.root_fd, FILE_NAME, 0);
	unlinkat(f.dir.root_fd, "lock", 0);
	data_dir_close(&f.dir);
	return rmdir(f.path);
}

static struct effect append_of(uint64_t index)
{
	return (struct effect){.kind = EFFECT_APPEND,
			       .disk = {.file = FILE_NAME,
					.offset = index * CHUNK_LEN,
					.body = bytes_of(f.chunk, CHUNK_LEN),
					.token = 1}};
}

/* Executes the outbox's only effect. The outbox is cleared before the disk thread starts. */
static enum err complete(void)
{
	const uint32_t seen = f.world->count;

	disk_driver_submit(f.disk, outbox_at(f.outbox, 0));
	assert_null(outbox_at(f.outbox, 0)->storage->data);
	outbox_clear(f.outbox);
	disk_driver_flush(f.disk);
	return world_until(f.world, EVENT_DISK, seen)->disk.err;
}

static enum err append(uint64_t index)
{
	const struct effect effect = append_of(index);

	outbox_add(f.outbox, &effect);
	return complete();
}

static void a_body_outlives_the_outboxes_that_pass_it_on(void **state)
{
	static uint8_t stored[CHUNK_LEN];
	const struct effect original = append_of(0);
	struct outbox *core = outbox_open();
	uint32_t len;

	(void)state;
	outbox_add(core, &original);
	const struct effect *effect = outbox_at(core, 0);

	(void)outbox_adopt(f.outbox, effect->storage);
	outbox_add(f.outbox, effect);
	assert_ptr_equal(outbox_at(f.outbox, 0)->disk.body.data, effect->disk.body.data);
	outbox_close(core);
	assert_int_equal(complete(), OK);
	assert_int_equal(data_dir_read(&f.dir, FILE_NAME, 0, stored, CHUNK_LEN, &len), OK);
	assert_int_equal(len, CHUNK_LEN);
	assert_memory_equal(stored, f.chunk, CHUNK_LEN);
}

static void two_effects_do_not_share_an_adopted_body(void **state)
{
	struct buffer buffer = BUFFER_INIT(CHUNK_LEN);

	(void)state;
	assert_int_equal(buffer_append(&buffer, bytes_of(f.chunk, CHUNK_LEN)), OK);
	const struct bytes body = outbox_adopt(f.outbox, &buffer);

	outbox_output(f.outbox, 1, body);
	outbox_output(f.outbox, 2, body);
	assert_ptr_equal(outbox_at(f.outbox, 0)->storage->data, body.data);
	assert_ptr_not_equal(outbox_at(f.outbox, 1)->storage->data, body.data);
}

static void appends_after_a_lost_one_fail_too(void **state)
{
	struct rlimit original, small;

	(void)state;
	signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &original), 0);
	small = (struct rlimit){.rlim_cur = 2 * CHUNK_LEN - 1, .rlim_max = original.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
	assert_int_equal(append(0), OK);
	assert_int_equal(append(1), ERR_NO_SPACE);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &original), 0);
	assert_int_equal(append(2), ERR_NO_SPACE);
}

static void an_append_to_a_deleted_file_fails(void **state)
{
	(void)state;
	assert_int_equal(append(0), OK);
	assert_int_equal(unlinkat(f.dir.root_fd, FILE_NAME, 0), 0);
	assert_int_equal(append(1), ERR_NOT_FOUND);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		T(a_body_outlives_the_outboxes_that_pass_it_on),
		T(two_effects_do_not_share_an_adopted_body),
		T(appends_after_a_lost_one_fail_too),
		T(an_append_to_a_deleted_file_fails),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
