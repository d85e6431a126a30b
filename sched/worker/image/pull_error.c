/* The tools have one exit code for every failure, so the cause comes from their messages.
 *
 * A network can fail in more ways than we can list. A failed request to a registry therefore counts as
 * an outage, unless the registry has refused it or the worker's own configuration stands in the way. */
#include "sched/worker/image/pull_error.h"

#include <errno.h>
#include <regex.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/text.h"

#define NO_LOGIN                                                                                   \
	"the registry refused access; check the name, and the login in --secret " AUTH_SECRET      \
	"=FILE"
#define NO_IMAGE    "the registry has no such image"
#define NO_PLATFORM "it has no variant for this worker's architecture"

/* Each alternative has a space, so that the name of an image cannot match. */
#define STATUS     "(status:?|code:?|code from registry|HTTP) "
#define RATE_LIMIT STATUS "429|too many requests| toomanyrequests"
#define OVERLOADED STATUS "(408|5[0-9][0-9])|" RATE_LIMIT
#define NO_VARIANT "no image found in (manifest list|image index)"
#define DAMAGED    "Digest did not match|Manifest does not match provided manifest digest"
/* skopeo shows an answer's status only if its body has no error code. */
#define REFUSAL STATUS "4[0-9][0-9]|(reading manifest [^ ]+ in [^ ]+|fetching blob): "
#define WORKER_CONFIGURATION                                                                       \
	"image rejected|trust policy| is blocked in |loading registries|username and password|"    \
	"HTTP response to HTTPS client|not look like a TLS handshake|"                             \
	"tls: (bad certificate|certificate required)"

struct rule {
	const char *pattern;
	enum pull_cause cause;
	const char *text;
	enum { QUOTE_NOTHING, QUOTE_FROM_MATCH, QUOTE_MESSAGE } quote; /* what follows `text` */
};

/* In each table, the first match counts. */
static const struct rule local_rules[] = {
	{"no space left on device", PULL_DISK_FULL, DISK_FULL, QUOTE_NOTHING},
	{"disk quota exceeded", PULL_DISK_FULL, DISK_QUOTA_FULL, QUOTE_NOTHING},
	{NO_VARIANT, PULL_REFUSED, NO_PLATFORM, QUOTE_NOTHING},
	{0},
};

static const struct rule throttled_rules[] = {
	{RATE_LIMIT, PULL_OVER_QUOTA, OVER_QUOTA ": ", QUOTE_MESSAGE},
	{0},
};

static const struct rule registry_rules[] = {
	{OVERLOADED, PULL_OUTAGE, "the registry is overloaded or down: ", QUOTE_MESSAGE},
	{"x509: ", PULL_FAILED, "the worker does not trust the registry: ", QUOTE_FROM_MATCH},
	{WORKER_CONFIGURATION, PULL_FAILED, "skopeo: ", QUOTE_MESSAGE},
	/* Of the answer to CONNECT, Go shows only the reason phrase. */
	{"\": (Forbidden|Unauthorized|Proxy Authentication Required)$", PULL_FAILED,
	 "the proxy refused access: ", QUOTE_MESSAGE},
	{" (manifest|name) unknown", PULL_REFUSED, NO_IMAGE, QUOTE_NOTHING},
	{" unauthorized|authentication required|invalid username/password|resource is denied",
	 PULL_REFUSED, NO_LOGIN, QUOTE_NOTHING},
	{REFUSAL, PULL_REFUSED, "the registry refused the request: ", QUOTE_MESSAGE},
	{"unsupported .*(operation|type)", PULL_REFUSED, "skopeo: ", QUOTE_MESSAGE},
	{DAMAGED, PULL_OUTAGE, "the download is damaged: ", QUOTE_FROM_MATCH},
	{"dial tcp", PULL_OUTAGE, "cannot reach the registry: ", QUOTE_FROM_MATCH},
	{0},
};

bool pull_fail_with(struct pull_error *error, enum pull_cause cause, const char *format, ...)
{
	va_list args;

	error->cause = cause;
	va_start(args, format);
	vsnprintf(error->text, sizeof(error->text), format, args);
	va_end(args);
	return false;
}

bool pull_fail_errno(struct pull_error *error, const char *action)
{
	if (errno == ENOSPC || errno == EDQUOT)
		return pull_fail_with(error, PULL_DISK_FULL,
				      errno == EDQUOT ? DISK_QUOTA_FULL : DISK_FULL);
	return pull_fail(error, "cannot %s: %s", action, strerror(errno));
}

/* Returns where the match begins, or NULL. */
static const char *find_pattern(const char *text, const char *pattern)
{
	regmatch_t match;
	regex_t compiled;

	if (regcomp(&compiled, pattern, REG_EXTENDED | REG_ICASE) != 0)
		return NULL;
	const bool is_found = regexec(&compiled, text, 1, &match, 0) == 0;

	regfree(&compiled);
	return is_found ? text + match.rm_so : NULL;
}

/* Returns whether a rule has matched, and has filled in `error`. */
static bool apply_rules(const struct rule *rules, const char *message, struct pull_error *error)
{
	for (const struct rule *rule = rules; rule->pattern; rule++) {
		const char *match = find_pattern(message, rule->pattern);
		const char *quotes[] = {[QUOTE_NOTHING] = "",
					[QUOTE_FROM_MATCH] = match,
					[QUOTE_MESSAGE] = message};

		if (match) {
			pull_fail_with(error, rule->cause, "%s%s", rule->text, quotes[rule->quote]);
			return true;
		}
	}
	return false;
}

bool pull_fail_tool(struct pull_error *error, const char *tool, const char *message)
{
	if (!apply_rules(local_rules, message, error))
		pull_fail_with(error, PULL_UNEXPLAINED, "%s: %s", tool, message);
	return false;
}

/* Without what skopeo says about the mirrors and about the step that it was in. */
static const char *skip_context(const char *message)
{
	const char *end_of_mirrors = strstr(message, "]): ");
	const char *end_of_step = strstr(message, ": ");
	const bool names_step = text_has_prefix(message, "Error parsing image name ") ||
				text_has_prefix(message, "initializing source ");

	if (end_of_mirrors)
		return end_of_mirrors + strlen("]): ");
	return names_step && end_of_step ? end_of_step + strlen(": ") : message;
}

bool pull_fail_registry(struct pull_error *error, const char *message, bool was_throttled)
{
	message = skip_context(message);
	if (was_throttled && apply_rules(throttled_rules, message, error))
		return false;
	if (!apply_rules(local_rules, message, error) &&
	    !apply_rules(registry_rules, message, error))
		pull_fail_with(error, PULL_OUTAGE, "cannot reach the registry: %s", message);
	return false;
}
