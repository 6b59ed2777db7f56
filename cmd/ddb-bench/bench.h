/* bench: the command `ddb bench`.  It parses its own argv and returns an exit code. */
#ifndef BENCH_BENCH_H
#define BENCH_BENCH_H

int bench_run(int argc, char **argv);

#endif
