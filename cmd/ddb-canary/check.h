/* check: `ddb-canary check`: does the cluster still have every write that it acknowledged to a canary? */
#ifndef CANARY_CHECK_H
#define CANARY_CHECK_H

int check_run(int argc, char **argv); /* argv[0] is "check"; returns an exit code */

#endif
