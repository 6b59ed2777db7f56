/* home_rescue: the files by which `ddb rescue` works with other programs (cmd/ddb-admin/rescue/DESIGN). */
#ifndef COMMON_HOME_HOME_RESCUE_H
#define COMMON_HOME_HOME_RESCUE_H

#define HOME_RESCUE "rescue.new"           /* in the home and in each node-NAME: a directory with the new files */
#define HOME_RESCUE_SAVED "before-rescue-" /* and an id: likewise, with the old files */
#define HOME_RESCUE_TEXT "report.txt"      /* in the home's */
#define HOME_RESCUE_JSON "report.json"     /* likewise */
/* The cluster file while the files are exchanged.  No version can parse it, so none starts. */
#define HOME_RESCUE_UNFINISHED "unfinished-rescue # run `ddb rescue` again\n"
/* In a rescued home: the old cluster's timeline, one line, until `ddb-archive adopt` has linked it. */
#define HOME_RESCUE_PREDECESSOR "predecessor"
#define HOME_RESCUE_FENCE "fence-predecessor" /* beside it, empty: that timeline is to be fenced */
/* The rescued catalogue's versions are beyond all that the lost hosts have given out, and will if they return. */
#define HOME_RESCUE_VERSION_LEAP (1ull << 32)

#endif
