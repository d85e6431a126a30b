/* The properties of the released methods, recorded before they were gathered into one table. A new
 * method needs no line here. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "core/proto/rpc.h"

/* Number, name, route, role, least trusted peer, and other properties. */
static const char *const released[] = {
	"1 RPC_STATUS local viewer guest repeatable",
	"2 RPC_MEMBERS local viewer guest repeatable",
	"3 RPC_MEMBERS_LOG local none scheduler",
	"4 RPC_METRICS local viewer scheduler repeatable may-name-node",
	"5 RPC_STOP local none scheduler",
	"6 RPC_DISCOVERY local viewer scheduler repeatable",
	"7 RPC_CONFIRM_LOSS local admin scheduler slow",
	"8 RPC_ABORT local none scheduler",
	"9 RPC_RETIRE local admin scheduler slow",
	"10 RPC_LEAVE local none scheduler",
	"11 RPC_UDP_CHECK local none guest",
	"12 RPC_EVENTS local viewer scheduler",
	"13 RPC_HTTPS_STATUS local viewer worker repeatable",
	"20 RPC_DIRECTOR_STATUS scheduler viewer guest repeatable",
	"21 RPC_WORKERS director viewer worker repeatable",
	"22 RPC_SUBMIT director operator scheduler small",
	"23 RPC_JOBS director viewer scheduler repeatable",
	"24 RPC_JOB director viewer scheduler repeatable small",
	"25 RPC_JOB_WAIT director viewer scheduler repeatable long-poll",
	"26 RPC_JOB_CANCEL director operator scheduler repeatable small",
	"27 RPC_SWITCH_OVER director admin scheduler slow",
	"28 RPC_AUDIT director admin scheduler repeatable",
	"29 RPC_DRILL director admin scheduler slow",
	"39 RPC_STORE_STATUS node viewer scheduler repeatable",
	"40 RPC_OUTPUT node operator scheduler repeatable long-poll for-worker",
	"41 RPC_COORDINATE node viewer guest repeatable",
	"50 RPC_JOB_ACTION director operator scheduler small",
	"51 RPC_JOB_STEPS director viewer scheduler repeatable",
	"60 RPC_SERVICE_PUT director operator scheduler repeatable",
	"61 RPC_SERVICES director viewer scheduler repeatable",
	"62 RPC_SERVICE director viewer scheduler repeatable",
	"63 RPC_SERVICE_REMOVE director operator scheduler",
	"64 RPC_SERVICE_SUBMIT director operator scheduler small",
	"65 RPC_CALENDAR_PUT director operator scheduler repeatable",
	"66 RPC_CALENDARS director viewer scheduler repeatable",
	"67 RPC_CALENDAR director viewer scheduler repeatable",
	"68 RPC_CALENDAR_REMOVE director operator scheduler",
	"69 RPC_CALENDAR_PAUSE director operator scheduler repeatable",
	"75 RPC_WORKER_ADMIN director admin worker",
	"80 RPC_PLAN director viewer scheduler repeatable",
	"81 RPC_JOB_EXPLAIN director viewer scheduler repeatable",
	"82 RPC_GROUPS director viewer scheduler repeatable",
	"83 RPC_GROUP director viewer scheduler repeatable",
	"84 RPC_GROUP_SET director admin scheduler repeatable",
	"85 RPC_GROUP_REMOVE director admin scheduler",
	"86 RPC_JOB_STATS director viewer scheduler repeatable",
	"87 RPC_JOB_EVENTS director viewer scheduler repeatable",
	"88 RPC_HOLDERS director viewer scheduler repeatable",
	"90 RPC_USER_EVENT local admin scheduler slow",
	"95 RPC_BACKUP director admin scheduler",
	"100 RPC_WHOAMI local viewer scheduler repeatable",
	"101 RPC_AUTHORIZE director viewer scheduler node-only",
	"102 RPC_LOGIN_BEGIN director none scheduler privileged",
	"103 RPC_LOGIN_FINISH director none scheduler privileged",
	"104 RPC_LOGOUT director viewer scheduler",
	"105 RPC_USERS director admin scheduler privileged repeatable",
	"106 RPC_USER_ADD director admin scheduler privileged repeatable",
	"107 RPC_USER_PASSWORD director viewer scheduler privileged",
	"108 RPC_USER_ROLE director admin scheduler privileged",
	"109 RPC_USER_REMOVE director admin scheduler privileged",
	"110 RPC_TOKENS director admin scheduler privileged repeatable",
	"111 RPC_TOKEN_CREATE director admin scheduler privileged repeatable",
	"112 RPC_TOKEN_REVOKE director admin scheduler privileged",
	"120 RPC_CREDENTIALS local none scheduler node-only",
	"121 RPC_CREDENTIALS_NOTICE local none scheduler node-only",
	"122 RPC_KEYS director viewer scheduler repeatable",
	"123 RPC_KEYS_CHANGE director admin scheduler privileged",
	"130 RPC_ENROL_INFO local none enrolling",
	"131 RPC_INVITE_CREATE director admin scheduler privileged repeatable",
	"132 RPC_INVITES director admin scheduler privileged repeatable",
	"133 RPC_INVITE_REVOKE director admin scheduler privileged repeatable",
	"134 RPC_INVITE_REDEEM director none scheduler node-only",
	"140 RPC_UPLOAD_BEGIN director operator scheduler",
	"141 RPC_UPLOAD_WRITE scheduler operator scheduler",
	"142 RPC_UPLOAD_CONFIRM director operator scheduler repeatable long-poll",
	"143 RPC_BLOB_READ local none worker node-only",
	"144 RPC_BLOB_COPY local none scheduler node-only",
	"145 RPC_JOB_RESULTS director operator scheduler repeatable",
	"146 RPC_NODE_RESULTS node admin scheduler",
	"147 RPC_WORKER_RESULTS director operator scheduler repeatable",
	"148 RPC_BLOB_RECEIVE local none scheduler node-only",
	"150 RPC_LINES_PUT director operator scheduler repeatable",
	"165 RPC_USER_LINK director admin scheduler privileged",
	"166 RPC_INVITE_TEMPLATE local admin scheduler privileged repeatable",
	"167 RPC_LOGIN_NODES director admin scheduler privileged repeatable",
	"168 RPC_LOGIN_NODE_CHANGE director admin scheduler privileged",
	"190 RPC_INPUT_LIST local none worker node-only",
	"191 RPC_INPUT_READ local none worker node-only",
	"220 RPC_BACKUP_READ director admin scheduler privileged repeatable",
};

static const char *const names[UINT8_MAX + 1] = {
#define X(name, ...) [name] = #name,
	RPC_METHODS(X)
#undef X
};

static void describe(uint8_t method, char *out, size_t size)
{
	static const char *const routes[] = {"local", "scheduler", "director", "node"};
	static const char *const roles[] = {"none", "viewer", "operator", "admin"};
	static const char *const peers[] = {"scheduler", "worker", "guest", "enrolling"};
	static const char *const costs[] = {"", " small", " slow", " long-poll"};
	const struct rpc_method_info *info = rpc_method_info(method);

	assert_true(info->known);
	snprintf(out, size, "%u %s %s %s %s%s%s%s%s%s%s", method, names[method],
		 routes[info->route], roles[info->role], peers[info->peer],
		 info->privileged ? " privileged" : "", info->node_only ? " node-only" : "",
		 info->repeatable ? " repeatable" : "", costs[info->cost],
		 info->may_name_node ? " may-name-node" : "",
		 info->for_worker ? " for-worker" : "");
}

static void released_methods_keep_their_properties(void **state)
{
	char actual[160];

	(void)state;
	for (size_t i = 0; i < sizeof(released) / sizeof(*released); i++) {
		describe((uint8_t)strtoul(released[i], NULL, 10), actual, sizeof(actual));
		assert_string_equal(actual, released[i]);
	}
}

static void number_without_row_is_refused_to_everyone(void **state)
{
	(void)state;
	for (unsigned number = 0; number <= UINT8_MAX; number++) {
		const uint8_t method = (uint8_t)number;
		/* [method, no node, uid 0, 0 hops, no arguments] */
		const uint8_t body[] = {0x95, 0xcc, method, 0xc4, 16, [23] = 0xc4, 1, 0x90};
		struct rpc_request request;

		if (names[method])
			continue;
		assert_int_equal(rpc_request_decode(bytes_of(body, sizeof(body)), &request),
				 ERR_VERSION);
		assert_false(rpc_method_allows(method, ACCESS_ADMIN));
		assert_false(rpc_method_allows_peer(method, PEER_SCHEDULER));
		assert_false(rpc_method_info(method)->repeatable);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(released_methods_keep_their_properties),
		cmocka_unit_test(number_without_row_is_refused_to_everyone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
