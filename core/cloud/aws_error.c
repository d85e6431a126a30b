/* Classifies and describes AWS error responses. */
#include "core/cloud/aws_error.h"

#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"

#define CLOCK_SKEW_MAX_US 240000000 /* AWS rejects signatures that are 5 minutes off */

static struct bytes strip_namespace(struct bytes code)
{
	const uint8_t *mark = code.len > 0 ? memchr(code.data, '#', code.len) : NULL;

	return mark ? bytes_of(mark + 1, (size_t)(code.data + code.len - mark - 1)) : code;
}

bool aws_error_is(const struct aws_error *error, const char *codes)
{
	const struct bytes code = strip_namespace(error->code);

	for (size_t len; *codes; codes += len + (codes[len] == ' ')) {
		len = strcspn(codes, " ");
		if (bytes_equal(code, bytes_of(codes, len)))
			return true;
	}
	return false;
}

/* How far our clock is ahead of the Date header; 0 if the header is missing or invalid. */
static int64_t clock_skew_us(uint64_t wall_us, struct bytes date)
{
	char text[40] = "";
	uint64_t server_us;

	if (date.len == 0 || !bytes_to_string(date, text, sizeof(text)))
		return 0;
	if (text_to_time(text, &server_us) != OK)
		return 0;
	return (int64_t)wall_us - (int64_t)server_us;
}

enum aws_error_kind aws_error_classify(const struct aws_error *error, uint64_t wall_us)
{
	const int64_t skew_us = clock_skew_us(wall_us, error->date);

	if (error->status == 429 ||
	    aws_error_is(error, "RequestLimitExceeded Throttling ThrottlingException "
				"RequestThrottled TooManyRequestsException"))
		return AWS_ERROR_THROTTLED;
	if (error->status >= 500)
		return AWS_ERROR_SERVER;
	if (aws_error_is(error, "AuthFailure RequestExpired SignatureDoesNotMatch "
				"InvalidSignatureException"))
		return skew_us > CLOCK_SKEW_MAX_US || skew_us < -CLOCK_SKEW_MAX_US
			       ? AWS_ERROR_CLOCK
			       : AWS_ERROR_CREDENTIALS;
	if (aws_error_is(error, "InvalidClientTokenId UnrecognizedClientException ExpiredToken "
				"ExpiredTokenException IncompleteSignatureException "
				"MissingAuthenticationTokenException"))
		return AWS_ERROR_CREDENTIALS;
	if (aws_error_is(error, "UnauthorizedOperation AccessDeniedException AccessDenied"))
		return AWS_ERROR_PERMISSION;
	return AWS_ERROR_OTHER;
}

void aws_error_describe(const struct aws_error *error, const struct aws_identity *identity,
			const char *action, uint64_t wall_us, char out[FETCH_ERROR_MAX])
{
	const enum aws_error_kind kind = aws_error_classify(error, wall_us);
	const struct aws_principal principal = aws_identity_principal(identity);
	const struct bytes code = strip_namespace(error->code);
	const long long skew_s = clock_skew_us(wall_us, error->date) / 1000000;
	struct bytes message = error->message.len > 0 ? error->message : BYTES("");

	/* The further lines of a signature error quote the request, with its session token. */
	message = bytes_before(message, '\n');
	if (code.len == 0)
		snprintf(out, FETCH_ERROR_MAX, "%s: HTTP %u", action, error->status);
	else if (kind == AWS_ERROR_CLOCK)
		snprintf(out, FETCH_ERROR_MAX,
			 "this machine's clock is %lld s %s: set it to the correct time (%.*s)",
			 skew_s < 0 ? -skew_s : skew_s, skew_s < 0 ? "slow" : "fast",
			 BYTES_ARG(code));
	else if (kind == AWS_ERROR_CREDENTIALS)
		snprintf(out, FETCH_ERROR_MAX, "AWS rejected %s in %s: %.*s: %.*s", principal.text,
			 identity->region, BYTES_ARG(code), BYTES_ARG(message));
	else if (kind == AWS_ERROR_PERMISSION)
		/* The missing permission may be another one, such as kms:Decrypt. */
		snprintf(out, FETCH_ERROR_MAX, "%s lacks the permission %s%s%s%.*s", principal.text,
			 action, aws_identity_session_advice(identity),
			 message.len > 0 ? ", or one that it needs; AWS says: " : "",
			 BYTES_ARG(message));
	else
		snprintf(out, FETCH_ERROR_MAX, "%s: %.*s: %.*s", action, BYTES_ARG(code),
			 BYTES_ARG(message));
}
