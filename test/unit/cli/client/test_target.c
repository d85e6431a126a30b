#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "cli/base/files.h"
#include "cli/client/saved_login.h"
#include "cli/client/target.h"

static struct remote_config by_name = {.addresses = {{"a:8080", "b:8080"}, 2}, .token = "first"};
static struct remote_config pinned = {.addresses = {{"c:8080"}, 1}, .token = "second"};
static struct target target;
static char home[32], path[64];

static int set_up(void **state)
{
	(void)state;
	strcpy(home, "/tmp/witan-login-XXXXXX");
	assert_non_null(mkdtemp(home));
	snprintf(path, sizeof(path), "%s/witan/logins", home);
	clearenv();
	setenv("XDG_CONFIG_HOME", home, 1);
	remote_fingerprint_compute(BYTES("ca"), pinned.fingerprint);
	return saved_logins_add(&pinned) || saved_logins_add(&by_name);
}

static int tear_down(void **state)
{
	(void)state;
	unlink(path);
	*strrchr(path, '/') = '\0';
	return rmdir(path) || rmdir(home);
}

static int resolve(const char *address)
{
	target = (struct target){0};
	return target_resolve(&(struct command){0}, &(struct target_flags){.address = address},
			      &target);
}

static const char *token_for(const char *address)
{
	assert_int_equal(resolve(address), EXIT_OK);
	return target.origin ? target.remote.token : "(local)";
}

static void token_stays_with_its_cluster(void **state)
{
	(void)state;
	assert_string_equal(token_for(NULL), "first");
	assert_string_equal(token_for("b"), "first");
	assert_string_equal(token_for("a,other"), "");
	assert_string_equal(token_for("a:9000"), "");
	assert_string_equal(token_for("c,other"), "second");
	assert_string_equal(target.remote.fingerprint, pinned.fingerprint);
	setenv("WITAN_CA_FILE", path, 1);
	assert_string_equal(token_for("a"), "");
	assert_string_equal(token_for("c"), "");
}

static void flags_beat_variables_beat_saved_logins(void **state)
{
	(void)state;
	setenv("WITAN_SOCKET", "socket", 1);
	assert_string_equal(token_for(NULL), "(local)");
	setenv("WITAN_ADDRESS", "c", 1);
	assert_string_equal(token_for(NULL), "second");
	assert_string_equal(token_for("a"), "first");
	assert_string_equal(token_for("local"), "(local)");
}

static void logout_does_not_select_another_cluster(void **state)
{
	(void)state;
	assert_int_equal(saved_logins_remove(&by_name), EXIT_OK);
	assert_string_equal(token_for(NULL), "(local)");
	assert_string_equal(token_for("c"), "second");
}

static void exposed_or_damaged_file_is_an_error(void **state)
{
	(void)state;
	assert_int_equal(chmod(path, 0644), 0);
	assert_int_equal(resolve(NULL), EXIT_CONFIG);
	assert_int_equal(file_write(path, BYTES("[default]\ntoken = x\n"), 0600, (gid_t)-1), OK);
	assert_int_equal(resolve(NULL), EXIT_CONFIG);
	assert_string_equal(token_for("local"), "(local)");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(token_stays_with_its_cluster, set_up, tear_down),
		cmocka_unit_test_setup_teardown(flags_beat_variables_beat_saved_logins, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(logout_does_not_select_another_cluster, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(exposed_or_damaged_file_is_an_error, set_up,
						tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
