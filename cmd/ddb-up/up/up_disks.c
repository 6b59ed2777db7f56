/*
 * Reports nodes whose event loop waits for a disk that hangs.  Such a node answers nothing, so it cannot say that
 * itself.  A node's loop wakes at least once a second.  So a loop that sleeps for several seconds without waking is
 * blocked in the kernel.  A process that was stopped by a signal does not sleep.
 */
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "os/compat.h"
#include "os/proc.h"
#include "up/up.h"

#define LOOK_MS 1000
#define BLOCKED_LOOKS 3
#define TELL_MS 3000 /* between two reports: an autoadmin that has just taken over knows none */
#define ANSWER_MS 1000

static bool is_blocked(const struct up_child *c)
{
	return c->disk.looks >= BLOCKED_LOOKS;
}

/* Before it is ready, a node may also wait for autoadmin.  Only a disk makes it sleep uninterruptibly. */
static void look(struct up_child *c)
{
	struct proc_sleep now = { 0 };
	bool sleeps = c->pid > 0 && proc_read_sleep(c->pid, &now) &&
	              (now.state == 'D' || (now.state == 'S' && c->ready));

	c->disk.looks = sleeps && now.switches == c->disk.switches ? c->disk.looks + 1 : 0;
	c->disk.switches = now.switches;
}

static bool tell(struct rpc *l, const struct up_child *c)
{
	char *text = mem_fmt("the disk of node %s hangs: the node waits for it, and answers nothing; see the log of "
	                     "that host's kernel",
	                     c->node);
	const struct msg_trouble m = { BYTES_LIT("disk"), bytes_str(c->node), bytes_str(is_blocked(c) ? text : ""), 0 };
	const struct rpc_admin q = { .request = admin_trouble(&m), .patience_ms = TELL_MS, .answer_ms = ANSWER_MS };
	enum result result = rpc_admin_tell(l, &c->up->cluster, &q);

	free(text);
	return result != RESULT_UNAVAILABLE && result != RESULT_NOT_READY;
}

/* In the new process; does not return.  It logs nothing, because the logs may be on that disk. */
static void tell_all(const struct up *u)
{
	struct rpc *l;
	bool ok = true;

	log_mute(true);
	compat_close_from(STDERR_FILENO + 1);
	l = rpc_open(u->home, &u->cluster);
	for (size_t i = 0; i < u->children_n; i++)
		if (u->children[i].disk.told)
			ok = tell(l, &u->children[i]) && ok;
	_exit(ok ? 0 : 1);
}

static void on_timer(uv_timer_t *t)
{
	struct up *u = t->data;
	bool due = false;

	for (struct up_child *c = u->children; c < u->children + u->children_n; c++)
		if (c->node != NULL)
			look(c);
	if (u->disks.teller > 0 || clock_ms() < u->disks.tell_at)
		return;
	for (struct up_child *c = u->children; c < u->children + u->children_n; c++) {
		c->disk.ending = c->disk.told && !is_blocked(c);
		c->disk.told |= is_blocked(c);
		due |= c->disk.told;
	}
	if (!due)
		return;
	u->disks.tell_at = clock_ms() + TELL_MS;
	u->disks.teller = up_child_fork();
	if (u->disks.teller == 0)
		tell_all(u);
}

void up_disks_begin(struct up *u)
{
	uv_timer_init(&u->loop, &u->disks.timer);
	u->disks.timer.data = u;
	if (!u->in_memory)
		uv_timer_start(&u->disks.timer, on_timer, LOOK_MS, LOOK_MS);
}

void up_disks_reap(struct up *u)
{
	int status;

	if (u->disks.teller <= 0 || waitpid(u->disks.teller, &status, WNOHANG) != u->disks.teller)
		return;
	u->disks.teller = 0;
	for (size_t i = 0; i < u->children_n && status == 0; i++)
		if (u->children[i].disk.ending)
			u->children[i].disk.told = false;
}

void up_disks_end(struct up *u)
{
	uv_timer_stop(&u->disks.timer);
	if (u->disks.teller > 0)
		kill(u->disks.teller, SIGKILL);
}
