/* commands: the commands for those who write tests.  Each takes argv from its name on, and returns an exit code. */
#ifndef DDB_TESTING_COMMANDS_H
#define DDB_TESTING_COMMANDS_H

int faults_run(int argc, char **argv);
int reset_run(int argc, char **argv);
int seeder_run(int argc, char **argv);
int trace_run(int argc, char **argv);

#endif
