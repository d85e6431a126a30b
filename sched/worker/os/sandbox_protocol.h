/* How the keeper has witan-image create a sandbox (sched/worker/spawn/sandbox.h):
 *
 *     witan-image sandbox DATA_DIR [PRIVATE_PATH]...
 *
 * Its standard input and error are a SOCK_SEQPACKET socket. The first message is either the text of
 * an error, or the int32_t pid of the sandbox's init process with the descriptors of its namespaces.
 * That process exits when the keeper closes the socket, which kills all others in the sandbox. */
#pragma once

#define SANDBOX_MODE "sandbox"
/* `witan-image exec COMMAND...` only executes that. */
#define SANDBOX_EXEC_MODE "exec"

/* In the order in which a process enters them. */
enum sandbox_namespace {
	SANDBOX_USER,
	SANDBOX_PID,
	SANDBOX_IPC,
	SANDBOX_MOUNT,
	SANDBOX_NAMESPACE_COUNT,
};
