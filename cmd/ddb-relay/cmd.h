/* cmd: the sub-commands of ddb-relay.  Each reads its arguments (argv[0] is its name) and returns an exit code. */
#ifndef RELAY_CMD_H
#define RELAY_CMD_H

int cmd_pull(int argc, char **argv);
int cmd_push(int argc, char **argv);

#endif
