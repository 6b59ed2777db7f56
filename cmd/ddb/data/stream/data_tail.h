/* data_tail: the command `ddb tail`.  It parses its own argv and returns an exit code. */
#ifndef DDB_DATA_STREAM_DATA_TAIL_H
#define DDB_DATA_STREAM_DATA_TAIL_H

int data_tail_run(int argc, char **argv);

#endif
