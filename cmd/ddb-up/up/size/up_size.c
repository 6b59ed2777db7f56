/* Runs resize.h in a child process while this host differs from what its settings want. */
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/log_queue.h"
#include "home/home.h"
#include "os/compat.h"
#include "settings/sizing_home.h"
#include "up/up.h"

#define LOOK_MS 1000

static_assert(SIZING_NODES_MAX <= CLUSTER_HOST_NODES_MAX, "autoadmin takes every value of the setting");

static struct resize_wish wish_of(const struct up *u)
{
	struct sizing z;

	if (u->cluster.hosts_n == 0 && settings_state_text(&u->settings, SETTING_NODES) == NULL)
		return (struct resize_wish){ 0, 1, 1 };
	z = sizing_home(u->home, &u->cluster, &u->settings);
	return (struct resize_wish){ z.keeps_nodes ? 0 : z.nodes, z.routers, z.memds };
}

static void on_look(uv_timer_t *t)
{
	struct up *u = t->data;
	struct resize_wish wish;

	if (!u->ready || u->stopping)
		return;
	wish = wish_of(u);
	if (u->size.pid > 0 && waitpid(u->size.pid, NULL, WNOHANG) != 0)
		u->size.pid = 0;
	if (memcmp(&wish, &u->size.wish, sizeof wish) != 0)
		up_size_interrupt(u);
	if (u->size.pid > 0 || !resize_is_due(u->home, &u->cluster, wish))
		return;
	u->size.wish = wish;
	u->size.pid = up_child_fork();
	if (u->size.pid == 0) {
		signal(SIGPIPE, SIG_IGN);
		compat_close_from(STDERR_FILENO + 1);
		resize_run(u->home, wish);
		log_queue_exit(0);
	}
}

void up_size_begin(struct up *u)
{
	uv_timer_init(&u->loop, &u->size.timer);
	u->size.timer.data = u;
	uv_timer_start(&u->size.timer, on_look, LOOK_MS, LOOK_MS);
}

void up_size_new_host(const struct up *u)
{
	if (u->cluster.hosts_n > 0 && !home_has(u->home, "started") && resize_is_due(u->home, &u->cluster, wish_of(u)))
		resize_begin(u->home, wish_of(u));
}

void up_size_interrupt(struct up *u)
{
	if (u->size.pid <= 0)
		return;
	kill(u->size.pid, SIGKILL);
	waitpid(u->size.pid, NULL, 0);
	u->size.pid = 0;
}
