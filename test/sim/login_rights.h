/* The rules for login nodes and links, in the form of those in rights.c. */
#pragma once

#include "test/sim/trial.h"

bool login_node_acts_for_unlisted_user(struct trial *t, bool permitted);
bool login_node_uses_another_nodes_list(struct trial *t, bool permitted);
bool login_node_acts_for_root(struct trial *t, bool permitted);
bool login_node_claims_admin_role(struct trial *t, bool permitted);
bool login_node_claims_owners_uid(struct trial *t, bool permitted);
bool login_node_reads_another_users_output(struct trial *t, bool permitted);
bool login_node_reads_output_from_worker(struct trial *t, bool permitted);
bool login_node_acts_for_removed_user(struct trial *t, bool permitted);
bool login_node_asks_stale_standby(struct trial *t, bool permitted);
bool login_node_acts_after_revocation(struct trial *t, bool permitted);
bool login_node_serves_own_output(struct trial *t, bool permitted);
bool local_client_claims_account(struct trial *t, bool permitted);
bool operator_links_account(struct trial *t, bool permitted);
