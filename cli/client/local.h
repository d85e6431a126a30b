/* A program's end of the local socket: calls go out, answers come back, several may be under way. Blocking, with a
 * deadline; no loop. */
#ifndef CLI_CLIENT_LOCAL_H
#define CLI_CLIENT_LOCAL_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#include "cli/format/render.h"
#include "core/config/config.h"
#include "core/proto/rpc.h"
#include "net/transport/frame.h"

#define AGENT_RESTART_TIMEOUT_MS                                                                   \
	15000 /* how long a node that went away is waited for: it may be starting again */

struct client {
	const struct config
		*lazy_config; /* whose node the first question calls; NULL: it is called */
	int fd;
	uint64_t next_request_id; /* request number */
	struct buffer out;        /* calls that were not yet sent */
	struct buffer in;         /* what came last */
	size_t in_consumed;       /* of `in`, by the frame reader */
	struct frame_reader frames;
	char path[CONFIG_SOCKET_MAX + 1];
	char error[200]; /* the sentence when something failed */
	int error_code;  /* and its exit code, when nothing could be asked */
	volatile sig_atomic_t
		*interrupted; /* or NULL: client_call ends with EXIT_INTERRUPTED once it is set */
};

/* What an answer says with this exit code may be otherwise in a moment: worth another try. */
bool client_is_retryable(int code);

/* Takes the socket of `argv`'s settings (--socket, WITAN_SOCKET, the installed nodes'). 0, or the exit code. */
MUST_USE int client_open(struct client *c, const struct config *config);
void client_close(struct client *c);
/* Connects to the same socket again, for as long as wait_ms: the node may be starting. What was asked is forgotten. */
bool client_reconnect(struct client *c, int timeout_ms);
/* A call for the node; its request number, or 0 when that has gone (`why` says so). It goes out when there is no answer to take: many
 * calls cost the node one look. */
uint64_t client_send(struct client *c, enum rpc_method method, struct id node,
		     struct bytes arguments);
/* The next answer, whichever it is; it borrows until the next call. False: nothing within wait_ms, or the node has gone
 * (then c->fd is -1). */
bool client_receive(struct client *c, int timeout_ms, uint64_t *request_id,
		    struct rpc_response *response);
/* Asks and waits for that answer. The exit code, with `why` set when it is not 0. */
MUST_USE int client_call(struct client *c, enum rpc_method method, struct id node,
			 struct bytes arguments, int timeout_ms, struct bytes *body);
/* The same for who wants nothing else meanwhile: it waits as long as any node may take, and says what went wrong. */
MUST_USE int client_call_or_fail(struct client *c, enum rpc_method method, struct bytes arguments,
				 struct bytes *body);
/* A whole command: reads the settings and `-o FORM`, and lets `act` do the rest with the other words. The node is called by the
 * first question: what was typed wrong is told where none runs, too. The exit code. */
int client_act(int argc, char **argv,
	       int (*act)(struct client *c, int count, char **rest, enum output_format format));

#endif
