/* Jobs never get the agent's environment, which leaves endpoints and token files. */
#include "net/uv/credential_exposure.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "core/cloud/aws_credential_source.h"
#include "core/proto/node_info.h"

static_assert(AWS_SOURCE_ENDPOINTS_MAX <= GUARD_ENDPOINTS_MAX);

static bool uses_dynamodb(const struct config *config)
{
	return config->store == CONFIG_STORE_DYNAMODB &&
	       ((config->role & ROLE_SCHEDULER) || (config->discovery & DISCOVER_STORE));
}

static bool has_mode(const char *path, mode_t bit)
{
	struct stat st;

	return stat(path, &st) == 0 && (st.st_mode & bit) != 0;
}

static bool is_readable_by_all(const char *file)
{
	char path[PATH_MAX];

	if (realpath(file, path) == NULL || !has_mode(path, S_IROTH))
		return false;
	for (char *slash = strrchr(path, '/'); slash != path; slash = strrchr(path, '/')) {
		*slash = '\0';
		if (!has_mode(path, S_IXOTH))
			return false;
	}
	return true;
}

bool credential_exposure_find(const struct config *config, const char *(*get_env)(const char *name),
			      struct credential_guard *out)
{
	if (!uses_dynamodb(config) || config->job_isolation == ISOLATION_NO)
		return false;
	const struct aws_environment environment = aws_environment_read(config, get_env);
	const struct aws_credential_source source = aws_credential_source_of(&environment);

	*out = (struct credential_guard){.type = KEEPER_CREDENTIAL_GUARD,
					 .endpoint_count = source.endpoint_count};
	for (uint32_t i = 0; i < source.endpoint_count; i++)
		out->endpoints[i].addr = source.endpoints[i];
	if (source.unresolved != NULL)
		snprintf(out->remedy, sizeof(out->remedy), "give %s an IP address",
			 source.unresolved);
	else if (source.token_file != NULL && is_readable_by_all(source.token_file))
		snprintf(out->remedy, sizeof(out->remedy), "run chmod o-r on %s",
			 source.token_variable);
	return out->endpoint_count > 0 || out->remedy[0] != '\0';
}
