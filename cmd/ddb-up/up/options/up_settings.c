/* The supervisor's side of common/settings: its values and its children's, SIGHUP, and the flags of the last start. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/restart.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/spawn.h"
#include "cli/quote.h"
#include "crypto/host_keys.h"
#include "grammar/target.h"
#include "home/home.h"
#include "home/home_owner.h"
#include "net/net.h"
#include "settings/settings_file.h"
#include "settings/sizing_home.h"
#include "up/up.h"

/* For the program that replaces this process: what the start has settled.  Only the pid that it names uses it. */
#define ENV_STARTED "DDB_SUPERVISOR_SETTINGS"

/* --- the supervisor's own values */

void up_settings_take_live(struct up *u)
{
	u->drain_wait_ms = settings_state_number(&u->settings, SETTING_DRAIN_WAIT);
	u->archive_wait_ms = settings_state_number(&u->settings, SETTING_ARCHIVE_WAIT);
	u->scrub_ms = settings_state_number(&u->settings, SETTING_SCRUB);
}

static bool take_settings(struct up *u, struct buf *why)
{
	const struct settings_state *s = &u->settings;

	u->no_throttle = settings_state_number(s, SETTING_NO_THROTTLE) != 0 && !u->throttle;
	up_settings_take_live(u);
	return startup_choose(s, &u->guard, &u->at, &u->tls, why) && startup_check_lease(s, why);
}

static bool has_terminal(void)
{
	int fd = open("/dev/tty", O_RDONLY | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);

	return fd >= 0 ? close(fd) == 0 : errno == EMFILE || errno == ENFILE;
}

/* nohup(1) starts us with SIGHUP ignored. */
static enum up_hangup choose_hangup(const struct up *u)
{
	struct sigaction now;

	if (sigaction(SIGHUP, NULL, &now) == 0 && now.sa_handler == SIG_IGN)
		return UP_HANGUP_RELOADS;
	return u->ephemeral || u->in_memory ? UP_HANGUP_STOPS : has_terminal() ? UP_HANGUP_ASKS : UP_HANGUP_RELOADS;
}

static uint64_t number_in(const struct settings_list *l, const char *name)
{
	const char *text = settings_list_get(l, name);
	uint64_t v = 0;

	return text != NULL && opt_u64(text, &v) ? v : 0;
}

/* The command line still has the flags that the first start has turned into defaults. */
static void drop_adopted_flags(struct up *u, const struct settings_list *started)
{
	for (enum setting id = 0; id < SETTINGS_N; id++) {
		char *name = mem_fmt("adopted.%s", settings_info(id)->name);

		if (number_in(started, name) != 0)
			settings_state_flag(&u->settings, id, NULL);
		free(name);
	}
}

static bool resume(struct up *u)
{
	const char *text = getenv(ENV_STARTED);
	struct settings_list started = { 0 };
	struct buf why = { 0 };
	bool ours = text != NULL && settings_list_parse(bytes_str(text), &started, &why) &&
	            number_in(&started, "pid") == (uint64_t)getpid();

	if (ours) {
		drop_adopted_flags(u, &started);
		settings_state_assume(&u->settings, &started);
		u->hangup = (enum up_hangup)number_in(&started, "hangup");
	}
	settings_list_fini(&started);
	buf_fini(&why);
	return ours;
}

void up_settings_bequeath(const struct up *u)
{
	struct buf text = { 0 };

	buf_fmt(&text, "pid = %d\nhangup = %d\n", (int)getpid(), (int)u->hangup);
	for (enum setting id = 0; id < SETTINGS_N; id++) {
		const struct setting_info *info = settings_info(id);
		enum setting_source source = settings_state_source(&u->settings, id);
		const char *value = info->restart && info->programs == SETTING_BY_UP
		                            ? settings_state_text(&u->settings, id)
		                            : settings_state_wanted(&u->settings, id, &source);

		if (source == SETTING_FROM_HOST || source == SETTING_FROM_CLUSTER)
			buf_fmt(&text, "%s = %s\n", info->name, value);
		if (source != SETTING_FROM_FLAG && settings_list_get(&u->settings.defaults, info->name) != NULL)
			buf_fmt(&text, "adopted.%s = 1\n", info->name);
	}
	buf_u8(&text, 0);
	setenv(ENV_STARTED, (const char *)text.p, 1);
	buf_fini(&text);
}

static void put_stored_hint(const struct up *u, struct buf *why)
{
	const char *between = " (stored in the home: ";

	for (enum setting id = 0; id < SETTINGS_N; id++)
		if (settings_info(id)->programs == SETTING_BY_UP &&
		    settings_state_source(&u->settings, id) == SETTING_FROM_HOST) {
			buf_fmt(why, "%s%s", between, settings_info(id)->name);
			between = ", ";
		}
	if (between[0] == ',')
		buf_str(why, "; see `ddb config`)");
}

static char *enter_home(const struct up *u, const char *wanted)
{
	char *programs = spawn_own_dir();
	const char *const needed[] = {
		programs,
		u->credentials,
		u->seed,
		u->encryption.given.file,
		settings_state_text(&u->settings, SETTING_TLS_CERT),
		settings_state_text(&u->settings, SETTING_TLS_KEY),
		settings_state_text(&u->settings, SETTING_TLS_PASSWORD),
	};

	home_owner_choose(wanted, needed, ARRAY_LEN(needed));
	free(programs);
	return home_find(wanted);
}

void up_settings_load(struct up *u, const struct opt_usage *usage, const char *wanted)
{
	struct target t = { .home = wanted, .temporary = u->ephemeral || u->in_memory };
	struct buf why = { 0 };
	char *listen;

	u->hangup = choose_hangup(u);
	if (!resume(u) && !t.temporary) {
		char *home = enter_home(u, wanted);
		bool ok = home != NULL && settings_state_open(&u->settings, home);

		if (ok && usage->opts != NULL && !home_has(home, "cluster")) /* `ddb up` has no options of its own */
			sizing_home_adopt(&u->settings);
		free(home);
		if (!ok)
			exit(DDB_EXIT_USAGE);
	}
	if (!take_settings(u, &why)) {
		put_stored_hint(u, &why);
		opt_fail(usage, "%.*s", BYTES_ARG(why));
	}
	t.listen = listen = endpoint_text(u->at.host, u->at.port);
	t.tls_listen = u->tls.listen;
	target_check(usage, &t);
	free(listen);
}

/* --- children */

static enum setting_program program_of(const struct up_child *c)
{
	switch (c->phase) {
	case UP_ROUTER:
		return SETTING_BY_ROUTER;
	case UP_RELAY:
		return SETTING_BY_RELAY;
	case UP_ARCHIVE:
		return SETTING_BY_ARCHIVE;
	case UP_NODE:
		return SETTING_BY_NODE;
	default:
		return c->control == UP_CONTROL_AUTOADMIN ? SETTING_BY_AUTOADMIN : SETTING_BY_OTHER;
	}
}

static void add_option(struct up_child *c, const struct setting_info *s, const char *text, bool is_flag)
{
	char *option = mem_fmt("--%s", s->option != NULL ? s->option : s->name), *off = mem_fmt("%s=off", option);
	uint64_t number = settings_number(s, text);

	if (s->type == SETTING_IS_SWITCH && (number != 0 || is_flag))
		up_child_arg(c, number != 0 ? option : off);
	else if (s->type == SETTING_IS_TIME)
		up_child_time(c, option, number);
	else if (s->type == SETTING_IS_SIZE)
		up_child_bytes(c, option, number);
	else if (s->type != SETTING_IS_SWITCH)
		up_child_text(c, option, text);
	free(off);
	free(option);
}

/* A daemon that knows such a setting reads it from the file.  After a rollback it would refuse the option. */
static bool is_newer_than_files(enum setting id)
{
	return id == SETTING_TLS_NAME;
}

void up_settings_pass(struct up_child *c)
{
	struct settings_state *s = &c->up->settings;
	struct buf stored = { 0 }, flags = { 0 };

	if (c == c->up->seed_router)
		settings_state_flag(s, SETTING_DRAIN_WAIT, "0"); /* no load balancer knows it */
	for (enum setting id = 0; id < SETTINGS_N; id++) {
		const struct setting_info *info = settings_info(id);
		enum setting_source source;
		const char *text = settings_state_wanted(s, id, &source);

		if (id == SETTING_LOG_LEVEL)
			text = settings_state_text(s, id);
		if (source == SETTING_FROM_FLAG && sizing_home_reads(id))
			buf_fmt(&flags, "%s = %s\n", info->name, text);
		if (text == NULL || (info->programs & program_of(c)) == 0 ||
		    (source != SETTING_FROM_FLAG && is_newer_than_files(id)))
			continue;
		add_option(c, info, text, source == SETTING_FROM_FLAG);
		if (source != SETTING_FROM_FLAG)
			buf_fmt(&stored, "%s = %s\n", info->name, text);
	}
	buf_u8(&stored, 0);
	setenv(SETTINGS_STATE_ENV_STORED, (const char *)stored.p, 1);
	buf_u8(&flags, 0);
	setenv(SETTINGS_STATE_ENV_FLAGS, (const char *)flags.p, 1);
	unsetenv(ENV_STARTED);
	if (s->quiet)
		setenv(SETTINGS_STATE_ENV_QUIET, "1", 1);
	buf_fini(&flags);
	buf_fini(&stored);
}

/* --- while the loop runs */

static void refresh(struct up *u, bool in_any_case)
{
	uint64_t scrub_ms = u->scrub_ms;

	host_keys_guard_core(u->home);
	if (settings_state_refresh(&u->settings, in_any_case))
		up_settings_take_live(u);
	if (u->scrub_ms != scrub_ms)
		up_scrub_schedule(u);
	up_run_follow_size(u);
}

bool up_settings_has_hung_up(const struct up *u)
{
	if (u->hup_ms == 0 || clock_ms() - u->hup_ms > UP_HANGUP_MS)
		return false;
	return u->hangup == UP_HANGUP_STOPS || (u->hangup == UP_HANGUP_ASKS && !has_terminal());
}

static void stop_if_hung_up(struct up *u)
{
	if (u->stopping || !up_settings_has_hung_up(u))
		return;
	log_info("stopping: SIGHUP");
	up_run_give_up(u, DDB_EXIT_DONE);
}

static void on_timer(uv_timer_t *t)
{
	struct up *u = t->data;

	stop_if_hung_up(u);
	refresh(u, false);
	if (u->settings.loads != u->bequeathed_loads)
		up_settings_bequeath(u);
	u->bequeathed_loads = u->settings.loads;
}

static void print_metrics(void *arg, struct buf *out, struct process_state *state)
{
	struct up *u = arg;

	refresh(u, false);
	settings_state_metrics(&u->settings, out, state);
}

void up_settings_begin(struct up *u, struct net *net)
{
	settings_state_move(&u->settings, u->home);
	up_settings_take_live(u);
	up_settings_bequeath(u);
	net_on_common_metrics(net, print_metrics, u);
	uv_timer_init(&u->loop, &u->settings_timer);
	u->settings_timer.data = u;
	uv_timer_start(&u->settings_timer, on_timer, SETTINGS_STATE_POLL_MS, SETTINGS_STATE_POLL_MS);
}

/* A daemon that is not ready yet might die of the signal, and it reads everything anyway. */
void up_settings_on_hup(uv_signal_t *s, int number)
{
	struct up *u = s->data;

	u->hup_ms = clock_ms();
	stop_if_hung_up(u);
	if (u->stopping)
		return;
	log_info("reloading: SIGHUP");
	refresh(u, true);
	for (size_t i = 0; i < u->children_n; i++)
		if (u->children[i].ready && !u->children[i].removed)
			up_child_signal(&u->children[i], number);
}

/* --- the flags of the last start */

/* A flag is not missed if a stored value, or the default, says the same. */
static bool is_missed(const struct up *u, const struct setting_info *s, const char *value)
{
	const struct settings_list *flags = &u->settings.flags;
	enum setting_source source;
	const char *now = settings_state_wanted(&u->settings, s->id, &source);

	if ((s->id == SETTING_PORT || s->id == SETTING_LISTEN) &&
	    (settings_list_get(flags, "port") != NULL || settings_list_get(flags, "listen") != NULL))
		return false;
	if (s->id == SETTING_NODES) /* the nodes stay */
		return false;
	if (now == NULL)
		now = settings_state_text(&u->settings, s->id);
	return source != SETTING_FROM_FLAG && (now == NULL || strcmp(now, value) != 0);
}

static void tell_missed(const struct up *u, const struct settings_list *last)
{
	struct buf flags = { 0 }, pairs = { 0 };
	char *me = home_program(), *option = home_option(u->home);

	for (const struct settings_pair *p = last->v; p < last->v + last->n; p++) {
		const struct setting_info *s = settings_find(bytes_str(p->name));

		if (s == NULL || !is_missed(u, s, p->value))
			continue;
		restart_put_flag(&flags, s, p->value);
		buf_fmt(&pairs, " %s ", p->name);
		quote_sh(&pairs, p->value);
	}
	if (flags.n > 0)
		log_warn("the last start had%.*s, and this one does not.  To keep those options for all starts, run: "
		         "%s config set%s%.*s",
		         BYTES_ARG(flags), me, option, BYTES_ARG(pairs));
	if (settings_list_get(last, SETTINGS_FILE_ANY_KEY) != NULL && !u->guard.any_key)
		log_warn("the last start had --any-key, which is never stored: request signatures are now checked");
	free(option);
	free(me);
	buf_fini(&pairs);
	buf_fini(&flags);
}

void up_settings_record_flags(const struct up *u)
{
	struct buf before = { 0 }, now = { 0 };
	struct settings_list last;

	if (u->ephemeral || u->guard.like_local)
		return;
	settings_file_load(u->home, SETTINGS_FILE_FLAGS, &last);
	tell_missed(u, &last);
	settings_list_print(&last, &before);
	if (u->guard.any_key)
		buf_str(&now, SETTINGS_FILE_ANY_KEY " = given\n");
	settings_list_print(&u->settings.flags, &now);
	if (!bytes_eq(buf_view(&before), buf_view(&now)))
		settings_file_write(u->home, SETTINGS_FILE_FLAGS, buf_view(&now));
	settings_list_fini(&last);
	buf_fini(&before);
	buf_fini(&now);
}
