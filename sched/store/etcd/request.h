/* The JSON bodies of etcd's key-value requests. */
#pragma once

#include "core/cloud/url.h"
#include "sched/store/external/database.h"

/* Percent-encoding can triple the length of the cluster id. */
#define ETCD_PREFIX_MAX (sizeof("/witan//") + 3 * CLUSTER_ID_MAX_LEN)

/* Append the body, with `prefix` before every key. Returns the path of the URL. */
const char *etcd_request_encode(const struct database_request *request, struct bytes prefix,
				struct url_builder *body);
