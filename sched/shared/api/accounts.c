/* Codecs and columns for links and login nodes. */
#include "sched/shared/api/accounts.h"

#include "core/base/codec.h"

CODEC(link_request, FIELD_STR(name), FIELD_TEXT(account, LOGIN_USERS_MAX_LEN));

CODEC(login_node_request,
      FIELD_ID(node),
      FIELD_ENUM(action, LOGIN_NODE_ACTION_COUNT),
      FIELD_TEXT(users, LOGIN_USERS_MAX_LEN));

static const struct column login_node_columns[] = {LOGIN_NODE_COLUMNS(COLUMN_ENTRY)};
const struct column_view login_node_view = {VIEW_OF(login_node_columns)};
