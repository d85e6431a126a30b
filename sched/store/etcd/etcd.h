/* The database adapter for etcd 3.4 and later, over its JSON gateway. A cluster's keys start with
 * /witan/CLUSTER_ID/. It stays with one member until that member fails. */
#pragma once

#include "core/config/config.h"
#include "sched/store/external/database.h"

/* Borrows `config`, which must have passed config_check_database(). */
struct database *etcd_open(const struct config *config, const char *cluster_id, uint64_t seed);
/* The prefix of all keys, borrowed from an adapter that etcd_open() returned. */
struct bytes etcd_key_prefix(const struct database *database);
