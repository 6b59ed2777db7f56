/*
 * check: ddb-canary check: has the cluster still got what it acknowledged to canaries?
 */
#ifndef CANARY_CHECK_H
#define CANARY_CHECK_H

int check_run(int argc, char **argv); /* argv[0] is "check"; returns an exit code */

#endif
