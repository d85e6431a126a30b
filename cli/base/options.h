/* The flags of a command that it reads one by one. */
#ifndef CLI_BASE_OPTIONS_H
#define CLI_BASE_OPTIONS_H

/* `--name value` or `--name=value`, where *i is left at the last word of it; NULL: argv[*i] is another. */
const char *value_of(const char *name, int argc, char **argv, int *i);

#endif
