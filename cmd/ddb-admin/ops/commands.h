/*
 * commands: the commands that change a cluster's nodes, partitions, peers and certificates.
 * Each parses its own argv and returns an exit code.
 */
#ifndef ADMIN_OPS_COMMANDS_H
#define ADMIN_OPS_COMMANDS_H

int certs_run(int argc, char **argv);
int node_run(int argc, char **argv);
int region_run(int argc, char **argv);
int split_run(int argc, char **argv);

#endif
