/* The dashboard link of `witan dev`, which logs in as an admin. */
#pragma once

/* Replace the token named `dev` through a scheduler's socket, and print the link or an error.
 * Returns false if the cluster is not ready for that yet. */
bool dev_login_print(const char *socket);
