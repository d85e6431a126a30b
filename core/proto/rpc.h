/* The RPC envelope. The CLI sends requests over the local socket, and nodes
 * forward them to each other. Any node accepts any request: if another node has to serve it, it
 * forwards the request and relays the response under the caller's request id.
 *
 * The status of a response is the exit code for the command. A failure also has an error
 * message. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/proto/rpc_methods.h"

enum {
	EXIT_OK = 0,
	EXIT_ERROR = 1,
	EXIT_USAGE = 64,
	EXIT_UNAVAILABLE = 69, /* cannot connect to a node */
	EXIT_NO_DIRECTOR = 75, /* no director or no store at the moment; retry */
	EXIT_DENIED = 77,
	EXIT_CONFIG = 78,
	EXIT_TIMEOUT = 124,
	EXIT_RUN_FAILED = 125,  /* `witan run` itself failed, not the job */
	EXIT_INTERRUPTED = 130, /* by Ctrl-C */
	EXIT_ABORTED = 137,     /* internal: the node kills itself, as if by kill -9 */
	EXIT_RESTART = 138,     /* internal: the node restarts at once, in the same process */
	EXIT_PROMOTED = 139,    /* internal: likewise, and as a scheduler */
};

static inline bool exit_code_restarts(int code)
{
	return code == EXIT_RESTART || code == EXIT_PROMOTED;
}

/* A request reaches the director in one hop, or in two just after the role has moved. */
#define RPC_HOPS_MAX 3u

/* An empty msgpack array. */
#define RPC_NO_ARGUMENTS BYTES("\x90")

struct rpc_request {
	uint8_t method;
	struct id node; /* the node that must serve it; id_none for any that can */
	/* the caller, as authenticated by the first node's local socket */
	uint32_t uid;
	uint8_t hops;           /* times forwarded, limited by RPC_HOPS_MAX */
	struct bytes arguments; /* one msgpack array; if empty, [] is encoded */
	/* The caller came through the public interface. Its rights are those of `token`, which may
	 * be empty or invalid, and `uid` means nothing. */
	bool has_token;
	struct bytes token;
	/* The enum access_role that the first node gave `uid`. In shared-key mode it is 0, except for
	 * that node's own user. Encoded as a sixth field, if it is set and there is no token. */
	uint8_t local_role;
	/* The client reads typed cells in listings (core/proto/listing.h). Encoded after all of the
	 * above, if true. */
	bool typed_cells;
	/* The name of `uid` on the first node; empty for root, or if it is unknown. Encoded last, if
	 * it is set and there is no token. */
	char account[NAME_MAX_LEN + 1];
	char key[JOB_KEY_MAX + 1]; /* idempotency key, for a `keyed` method; may be empty */
};

/* Wire format. Tells apart failures that share an exit code. */
enum rpc_error_kind {
	RPC_ERROR_OTHER,           /* only the exit code is known */
	RPC_ERROR_UNAUTHENTICATED, /* the token is unknown, expired or revoked */
	RPC_ERROR_FORBIDDEN,       /* the decoder reports this for any other EXIT_DENIED */
	RPC_ERROR_NOT_FOUND,
	RPC_ERROR_CONFLICT,        /* the object exists already, or its state does not allow this */
	RPC_ERROR_OUTCOME_UNKNOWN, /* the request may or may not have taken effect */
	RPC_ERROR_UNSUPPORTED, /* a node cannot read it or lacks its method, so it may be too old */
	RPC_ERROR_NOT_READY,   /* the job is not yet in a state that allows it */
	RPC_ERROR_LOSES_CHECKPOINT, /* a conflict, unless the caller gives up the checkpoint */
	RPC_ERROR_KIND_COUNT,
};

struct rpc_response {
	uint8_t code;       /* exit code */
	struct bytes body;  /* depends on the method */
	struct bytes error; /* message, if `code` is not 0 */
	enum rpc_error_kind kind;
};

/* A request is encoded as [method, node, uid, hops, arguments as bin], a response as [code, body as
 * bin, error, optional kind]. Unknown trailing fields are skipped. On failure `out` is unchanged.
 *
 * A request with a token is [127, node, uid, hops, arguments, method, token].
 *
 * A request with a key is [126, node, uid, hops, arguments, method or 127, key] and then the rest. */
MUST_USE enum err rpc_request_encode(const struct rpc_request *request, struct buffer *out);
/* Encode the request of a remote caller. Its claims about the caller are dropped. */
MUST_USE enum err rpc_request_encode_with_token(const struct rpc_request *request,
						struct bytes token, struct buffer *out);
/* The result borrows from `body`. Returns ERR_VERSION for an unknown method. */
MUST_USE enum err rpc_request_decode(struct bytes body, struct rpc_request *out);
/* Truncates the error message to RPC_ERROR_MAX. */
MUST_USE enum err rpc_response_encode(const struct rpc_response *response, struct buffer *out);
/* Encode a successful response without copying a large body: call rpc_response_begin() on an empty
 * buffer, append the body, then call rpc_response_end(). */
MUST_USE enum err rpc_response_begin(struct buffer *out);
MUST_USE enum err rpc_response_end(struct buffer *out);
/* The result borrows from `body`. */
MUST_USE enum err rpc_response_decode(struct bytes body, struct rpc_response *out);
