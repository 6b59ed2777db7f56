/* faults: ddb fault, which adds, lists and clears the router's faults on demand.  See ddb-fault(1). */
#ifndef DDB_TESTING_FAULTS_H
#define DDB_TESTING_FAULTS_H

int faults_run(int argc, char **argv);

#endif
