/* deploy: the command `ddb deploy`.  It parses its own argv and returns an exit code. */
#ifndef DDB_DEPLOY_DEPLOY_H
#define DDB_DEPLOY_DEPLOY_H

int deploy_run(int argc, char **argv);

#endif
