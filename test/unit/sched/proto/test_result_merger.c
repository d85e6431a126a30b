/* A merge either keeps every version of a file apart, or fails. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/bytes_ops.h"
#include "sched/shared/proto/results/result_merger.h"

/* The merger then has room for the headers of four links. */
#define NAMES_MAX 64u

static void ignore_loss(void *context, const struct result_loss *loss)
{
	(void)context, (void)loss;
}

static int open_merger(void **state)
{
	*state = result_merger_open(
		&(struct result_merger_config){.names_max = NAMES_MAX, .report = ignore_loss});
	return 0;
}

static int close_merger(void **state)
{
	result_merger_close(*state);
	return 0;
}

static void add_entry(struct buffer *archive, enum tar_kind kind, const char *name,
		      const char *target)
{
	struct tar_entry entry = {.kind = kind, .permissions = 0644};

	snprintf(entry.name, sizeof(entry.name), "%s", name);
	snprintf(entry.target, sizeof(entry.target), "%s", target);
	tar_entry_encode(&entry, archive);
}

/* Returns the merged stream's next bytes, and empties `archive`. */
static struct bytes pass_element(struct result_merger *merger, uint32_t index,
				 struct buffer *archive)
{
	result_merger_begin_archive(merger, (struct result_origin){index, ORIGIN_NONE},
				    archive->len);
	const struct bytes merged = result_merger_pass(merger, buffer_bytes(archive));

	buffer_clear(archive);
	return merged;
}

/* The first element has a directory of that name, and the second a file. */
static struct bytes merge_name_of_length(struct result_merger *merger, size_t len)
{
	AUTO_BUFFER archive = BUFFER_INIT(1u << 20);
	char name[PATH_MAX] = "";

	memset(name, 'n', len);
	add_entry(&archive, TAR_DIRECTORY, name, "");
	(void)pass_element(merger, 1, &archive);
	add_entry(&archive, TAR_FILE, name, "");
	return pass_element(merger, 2, &archive);
}

/* The first element has a directory. The second has the file `r`, and links to it. */
static struct bytes merge_links(struct result_merger *merger, const char *first_name,
				uint32_t link_count)
{
	AUTO_BUFFER archive = BUFFER_INIT(1u << 20);
	char name[16];

	add_entry(&archive, TAR_DIRECTORY, first_name, "");
	(void)pass_element(merger, 1, &archive);
	for (uint32_t i = 0; i < link_count; i++) {
		snprintf(name, sizeof(name), "link%u", i);
		add_entry(&archive, TAR_LINK, name, "r");
	}
	add_entry(&archive, TAR_FILE, "r", "");
	return pass_element(merger, 2, &archive);
}

static uint32_t count_links_to(struct bytes merged, const char *target)
{
	struct tar_scanner scanner;
	uint32_t count = 0;

	tar_scanner_init(&scanner, false);
	for (const struct tar_entry *entry; (entry = tar_scanner_next(&scanner, &merged));)
		count += entry->kind == TAR_LINK && strcmp(entry->target, target) == 0;
	tar_scanner_fini(&scanner);
	return count;
}

static void longest_name_gets_its_suffix(void **state)
{
	const struct bytes merged = merge_name_of_length(*state, PATH_MAX - sizeof(".element-2"));

	assert_null(result_merger_error(*state));
	assert_non_null(memmem(merged.data, merged.len, "n.element-2", strlen("n.element-2")));
}

static void name_without_room_for_a_suffix_fails(void **state)
{
	assert_int_equal(merge_name_of_length(*state, PATH_MAX - strlen(".element-2")).len, 0);
	assert_non_null(strstr(result_merger_error(*state), "too long"));
}

static void links_follow_the_version_of_their_element(void **state)
{
	assert_int_equal(count_links_to(merge_links(*state, "r", 4), "r.element-2"), 4);
	assert_null(result_merger_error(*state));
}

static void link_that_could_lead_to_another_version_fails(void **state)
{
	assert_int_equal(merge_links(*state, "r", 5).len, 0);
	assert_non_null(strstr(result_merger_error(*state), "too many links"));
}

static void many_links_pass_if_nothing_is_kept_apart(void **state)
{
	assert_int_equal(count_links_to(merge_links(*state, "other", 5), "r"), 5);
	assert_null(result_merger_error(*state));
}

#define MERGER_TEST(test) cmocka_unit_test_setup_teardown(test, open_merger, close_merger)

int main(void)
{
	const struct CMUnitTest tests[] = {
		MERGER_TEST(longest_name_gets_its_suffix),
		MERGER_TEST(name_without_room_for_a_suffix_fails),
		MERGER_TEST(links_follow_the_version_of_their_element),
		MERGER_TEST(link_that_could_lead_to_another_version_fails),
		MERGER_TEST(many_links_pass_if_nothing_is_kept_apart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
