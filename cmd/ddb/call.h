/* call: the command `ddb call`.  It parses its own argv and returns an exit code. */
#ifndef DDB_CALL_H
#define DDB_CALL_H

int call_run(int argc, char **argv);

#endif
