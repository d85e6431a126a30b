/* The requests that link logins to Unix accounts, and manage the users of login nodes. */
#pragma once

#include "core/proto/column.h"
#include "sched/shared/auth/login_users.h"

/* RPC_USER_LINK: [name, account] */
struct link_request {
	char name[NAME_MAX_LEN + 1]; /* a user or token */
	struct bytes account;        /* ACCOUNT[:UID]; empty to unlink */
};

MUST_USE enum err link_request_encode(const struct link_request *request, struct buffer *out);
MUST_USE enum err link_request_decode(struct bytes body, struct link_request *out);

/* Wire format. */
enum login_node_action {
	LOGIN_NODE_SET,
	LOGIN_NODE_ADD,
	LOGIN_NODE_REMOVE,
	LOGIN_NODE_ACTION_COUNT
};

/* RPC_LOGIN_NODE_CHANGE: [node, action, users] */
struct login_node_request {
	struct id node;
	enum login_node_action action;
	struct bytes users;
};

MUST_USE enum err login_node_request_encode(const struct login_node_request *request,
					    struct buffer *out);
MUST_USE enum err login_node_request_decode(struct bytes body, struct login_node_request *out);

/* clang-format off */
/* RPC_LOGIN_NODES */
#define LOGIN_NODE_COLUMNS(X) \
	X(LOGIN_NODE_NAME, TEXT, "NAME", IN_TABLE, \
	  API("name", "As the node states it; null if the director has not seen the node")) \
	X(LOGIN_NODE_ID, TEXT, "ID", IN_TABLE, API("id", "The node's id", .required = true)) \
	X(LOGIN_NODE_USERS, TEXT, "USERS", IN_TABLE, API_SOURCE("users"))
/* clang-format on */
enum login_node_column { LOGIN_NODE_COLUMNS(COLUMN_ENUM) };
extern const struct column_view login_node_view;
