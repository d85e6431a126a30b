/* Lookups in the table of RPC methods. */
#include "core/proto/rpc_methods.h"

#include "core/base/must.h"
#include "core/proto/rpc.h"

/* A row without a route and a role does not compile, and -Woverride-init finds a reused number. */
static const struct rpc_method_info methods[UINT8_MAX + 1] = {[RPC_TOKEN_MARKER] = {.known = false},
#define X(name, number, where, ...) [name] = {.known = true, .route = (where), .role = __VA_ARGS__},
							      RPC_METHODS(X)
#undef X
};

const struct rpc_method_info *rpc_method_info(uint8_t method)
{
	return &methods[method];
}

enum rpc_route rpc_method_route(uint8_t method)
{
	must(methods[method].known);
	return methods[method].route;
}

bool rpc_method_allows(uint8_t method, enum access_role role)
{
	return methods[method].role != ACCESS_NONE && role >= methods[method].role;
}

bool rpc_method_allows_job(uint8_t method)
{
	return methods[method].for_jobs ||
	       (methods[method].role == ACCESS_VIEWER && !methods[method].privileged);
}

bool rpc_method_allows_peer(uint8_t method, enum peer_rank peer)
{
	return methods[method].known && peer <= methods[method].peer;
}
