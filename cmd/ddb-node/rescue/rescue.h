/* rescue: ddb-node --rescue, the nodes' part of `ddb rescue`.  Source: cmd/ddb-node/rescue/DESIGN. */
#ifndef NODE_RESCUE_RESCUE_H
#define NODE_RESCUE_RESCUE_H

/*
 * Make new files for the nodes of the cluster file in HOME_RESCUE of home, and write the reports there.
 * Returns an exit code: DONE; INCOMPLETE if key ranges or tables are lost; others after logging why nothing was made.
 */
int rescue_run(const char *home);

#endif
