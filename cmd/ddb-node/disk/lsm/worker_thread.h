/*
 * worker_thread: the background thread of the LSM tree, its two queues, and the pacing of flushes and compactions.
 * The loop calls these functions.  notify is called by the thread when a completed job is waiting.
 */
#ifndef NODE_DISK_LSM_WORKER_THREAD_H
#define NODE_DISK_LSM_WORKER_THREAD_H

#include "disk/lsm/lsm_job.h"
#include "store/compaction_plan.h"

struct worker_thread;

/* pool: only the thread uses it, until worker_thread_free. */
struct worker_thread *worker_thread_new(const char *dir, struct manifest *manifest, struct manifest_next next,
                                        struct run_pool *pool, uint64_t wake_us, void (*notify)(void *arg), void *arg);
int worker_thread_start(struct worker_thread *t);
/* sets the pace of compaction, also of the one under way */
void worker_thread_pace(struct worker_thread *t, struct compaction_plan_pace pace);
/* So many bytes were added to a memtable.  Compaction may do its pace's multiple of that without a pause. */
void worker_thread_wrote(struct worker_thread *t, uint64_t bytes);
/* The store has served a read or a write.  While it serves hardly any, compaction does not pause.  Takes no lock. */
void worker_thread_served(struct worker_thread *t);
void worker_thread_submit(struct worker_thread *t, struct lsm_job *job);     /* takes ownership */
uint64_t worker_thread_stalled_us(struct worker_thread *t, uint64_t now_us); /* as stall_look */
/* the completed jobs, as a list; *queued: bytes of those still waiting */
struct lsm_job *worker_thread_done(struct worker_thread *t, uint64_t *queued);
void worker_thread_free(struct worker_thread *t); /* carries out what is queued; closes the manifest */

#endif
