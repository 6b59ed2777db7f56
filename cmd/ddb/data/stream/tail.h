/* tail: the command `ddb tail`.  It parses its own argv and returns an exit code. */
#ifndef DDB_DATA_STREAM_TAIL_H
#define DDB_DATA_STREAM_TAIL_H

int tail_run(int argc, char **argv);

#endif
