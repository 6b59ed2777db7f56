/* commands: the command of this folder. */
#ifndef SYNC_COMMANDS_H
#define SYNC_COMMANDS_H

int sync_run(int argc, char **argv);

#endif
