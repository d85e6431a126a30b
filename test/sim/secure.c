/* The credentials of simulated hosts. */
#include "test/sim/secure.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "core/proto/credentials.h"
#include "test/sim/agents.h"

struct secure_cluster {
	struct credentials founder;
	uint32_t redirects;
	struct credentials issued; /* scratch space */
};

void secure_open(struct sim *s)
{
	s->secure = calloc(1, sizeof(*s->secure));
	must(s->secure);
	enum err err =
		credentials_create(&s->secure->founder, s->ring.cluster, s->ring.keys[0].secret,
				   s->host[0].identity.public_key, WALL_BASE_US / 1000000);
	must(err == OK);
	s->ring = s->secure->founder.keyring;
}

void secure_close(struct sim *s)
{
	free(s->secure);
}

void secure_enrol(struct sim *s, struct host *h)
{
	struct buffer file;

	if (!s->secure || files_have(h->files, CREDENTIALS_FILE))
		return;
	credentials_issue(&s->secure->founder, h->identity.public_key,
			  h->agent.is_spare ? ROLE_SCHEDULER : (uint8_t)h->config.role,
			  &s->secure->issued);
	buffer_init(&file, CREDENTIALS_MAX);
	enum err err = credentials_encode(&s->secure->issued, &file);
	must(err == OK);
	files_put(h->files, CREDENTIALS_FILE, buffer_bytes(&file));
	buffer_fini(&file);
}

struct certificate secure_certify(const struct sim *s, const uint8_t key[32], uint8_t roles)
{
	credentials_issue(&s->secure->founder, key, roles, &s->secure->issued);
	return s->secure->issued.trust.certificate;
}

struct host *secure_user_host(struct sim *s, struct host *h)
{
	if (!s->secure || agents_is_scheduler(h))
		return h;
	for (uint32_t i = 0; i < s->hosts; i++) {
		struct host *other = &s->host[s->secure->redirects++ % s->hosts];

		if (agents_is_scheduler(other))
			return other;
	}
	return h;
}
