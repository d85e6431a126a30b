/* Chooses the database adapter. */
#include "net/node/database_open.h"

#include "core/base/must.h"
#include "sched/store/dynamodb/dynamodb.h"
#include "sched/store/etcd/etcd.h"

struct database *database_open(const struct config *config, const char *cluster_id,
			       const char *(*get_env)(const char *name), uint64_t seed)
{
	if (config->store == CONFIG_STORE_ETCD)
		return etcd_open(config, cluster_id, seed);
	must(config->store == CONFIG_STORE_DYNAMODB);
	return dynamodb_open(config, cluster_id, get_env, seed);
}
