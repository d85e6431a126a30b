/* sim --uploads: the input of jobs, with crashes, lost disks and a small quota. */
#pragma once

#include "core/proto/rpc.h"
#include "test/sim/sim.h"

bool uploads_run(uint64_t seed, const char *store, bool loud);
/* Append the head of a pack with this body. */
void uploads_encode_head(struct bytes body, struct buffer *out);
/* Whether the host has the file, and all parts of a root. */
bool uploads_has_copy(struct host *h, const struct blob_id *id);
/* A process starts only while its input is on its host. */
void uploads_check_spawn(struct sim *s, struct host *h, struct bytes encoded_files);

/* A user on the last of six hosts, which must stay up. A call returns -1 if there is no response. */
void uploads_client_open(struct sim *s);
void uploads_client_set_uid(uint32_t uid);
void uploads_client_close(void);
int uploads_client_call(struct sim *s, const struct host *to, enum rpc_method method,
			struct bytes arguments, struct bytes *body);
