/* The handlers that are not cluster operations: sessions, health checks, the RPC tunnel and static
 * files. The API's route table lists them. Each may allocate the exchange's state. */
#pragma once

#include "net/http/base/exchange.h"

/* POST /v1/login: {user, password} or {token} -> as whoami, plus `token`. A request with the CSRF
 * header gets the token in a cookie instead. */
void builtin_login(struct exchange *x);
/* POST /v1/logout -> 204. Ends a login session and clears the cookie. */
void builtin_logout(struct exchange *x);
/* GET /v1/whoami -> {name, role, expires_at}; expires_at may be null. */
void builtin_whoami(struct exchange *x);
/* POST /v1/rpc: an encoded rpc_request -> an encoded rpc_response. */
void builtin_rpc(struct exchange *x);
/* GET /healthz -> {"status": "ok"} if the agent responds, or else 503. */
void builtin_healthz(struct exchange *x);
/* GET /readyz -> the same, if the agent also knows a director. */
void builtin_readyz(struct exchange *x);
/* GET /ca.pem -> the cluster's CA certificate. */
void builtin_ca(struct exchange *x);
/* GET / and GET /assets/PATH -> a file of the dashboard. */
void builtin_asset(struct exchange *x);
