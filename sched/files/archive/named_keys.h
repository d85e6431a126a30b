/* Tells the user that this process's upload sends one of witan's own credentials. It does so only if
 * the path is named, but a shell's wildcard may have named it. */
#pragma once

/* For each path that the upload names. A path is read once, however often the files are walked. */
void named_keys_check(const char *path);
/* Name the first few in one line. */
void named_keys_report(void);
