/* worker_thread: the thread. */
#ifndef NODE_DISK_LSM_WORKER_THREAD_H
#define NODE_DISK_LSM_WORKER_THREAD_H

#include "disk/lsm/lsm_job.h"
#include "store/compaction_plan.h"

struct worker_thread;

struct worker_thread *worker_thread_new(const char *dir, struct manifest *manifest, struct manifest_next next,
                                        unsigned open_max, uint64_t wake_us, void (*notify)(void *arg), void *arg);
int worker_thread_start(struct worker_thread *t);
/* of merges, also of the one under way */
void worker_thread_pace(struct worker_thread *t, enum compaction_plan_pace pace);
void worker_thread_submit(struct worker_thread *t, struct lsm_job *job);       /* takes ownership */
struct lsm_job *worker_thread_done(struct worker_thread *t, uint64_t *queued); /* in order, as a list */
void worker_thread_free(struct worker_thread *t); /* carries out what is queued; closes the manifest */

#endif
