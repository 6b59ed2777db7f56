#include "sync_show.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/out.h"
#include "cli/report.h"

#define DRAW_MS 200
#define LOG_MS 60000
#define RATE_MS 2000
#define READINESS_MS 2000

static double lag_s(uint64_t applied_ms)
{
	uint64_t now = sync_wall_ms();

	return now > applied_ms ? (double)(now - applied_ms) / 1000 : 0;
}

/* --- progress */

struct totals {
	uint64_t items, changes, milliunits;
};

static struct totals totals_of(const struct sync *s)
{
	struct totals sum = { 0 };

	SYNC_FOREACH_TABLE(s, t) {
		sum.items += s->state.phase >= SYNC_FOLLOW ? t->changes : t->copied + t->compared;
		sum.changes += t->changes;
		sum.milliunits += t->read_milliunits;
	}
	return sum;
}

static void update_rates(struct sync *s, const struct totals *sum, uint64_t now)
{
	uint64_t ms = now - s->shown.rate_ms;
	bool known = s->shown.rate_ms != 0 && s->shown.phase == s->state.phase && sum->items >= s->shown.items;

	if (known && ms < RATE_MS)
		return;
	s->shown.item_rate = known ? (sum->items - s->shown.items) * 1000 / ms : 0;
	s->shown.unit_rate = known ? (sum->milliunits - s->shown.milliunits) / ms : 0;
	s->shown.rate_ms = now;
	s->shown.phase = s->state.phase;
	s->shown.items = sum->items;
	s->shown.milliunits = sum->milliunits;
}

static void put_scan(struct buf *line, struct sync *s)
{
	const struct sync_table *t = &s->state.tables[s->state.scan.table];
	bool copies = s->state.phase == SYNC_COPY;

	if (s->shown.table != t)
		s->shown.meter = (struct meter){ .unit = "items", .rate = true };
	s->shown.table = t;
	buf_fmt(line, "%s %s: ", sync_phase_names[s->state.phase], t->name[SYNC_SOURCE]);
	meter_put(&s->shown.meter, copies ? t->copied : t->compared, copies ? t->items : 2 * t->items, clock_ms(),
	          line);
}

static void put_following(struct buf *line, struct sync *s, const struct totals *sum)
{
	buf_fmt(line, "%s: %" PRIu64 " changes, %" PRIu64 "/s", s->o.cut_over ? "cut-over" : "follow", sum->changes,
	        s->shown.item_rate);
	s->shown.table = NULL;
	if (s->goal_pages == 0) {
		s->shown.meter = (struct meter){ .unit = NULL };
		return;
	}
	s->shown.meter.unit = "empty pages";
	buf_str(line, "; ");
	meter_put(&s->shown.meter, s->goal_pages, s->goal_pages_all, clock_ms(), line);
}

static void put_progress(struct buf *line, struct sync *s, const struct totals *sum)
{
	if (sync_state_is_scanning(&s->state))
		put_scan(line, s);
	else if (s->suspects.n > 0)
		buf_fmt(line, "verify: %zu keys may be late", s->suspects.n);
	else
		put_following(line, s, sum);
	if (s->state.phase == SYNC_FOLLOW && sync_files_has_unread_keys(&s->files, &s->state))
		buf_fmt(line, "; %" PRIu64 " keys to compare", s->state.journal.keys - s->files.read_keys);
	if (!s->read_only)
		buf_fmt(line, "; lag %.1f s", lag_s(sync_state_applied_ms(&s->state)));
	buf_fmt(line, "; %" PRIu64 " read units, %" PRIu64 "/s", sum->milliunits / 1000, s->shown.unit_rate);
}

void sync_show_progress(struct sync *s)
{
	uint64_t now = clock_ms();
	struct buf line = { 0 };
	struct totals sum;

	if (s->o.quiet || s->o.check || now < s->shown.drawn_ms + DRAW_MS)
		return;
	if (!s->read_only && sync_state_applied_ms(&s->state) == 0) /* the positions are being taken */
		return;
	s->shown.drawn_ms = now;
	sum = totals_of(s);
	update_rates(s, &sum, now);
	put_progress(&line, s, &sum);
	if (s->shown.logged_ms == 0)
		s->shown.logged_ms = now;
	if (s->shown.terminal) {
		log_progress("%.*s", BYTES_ARG(line));
	} else if (now >= s->shown.logged_ms + LOG_MS) {
		log_info("%.*s", BYTES_ARG(line));
		s->shown.logged_ms = now;
	}
	buf_fini(&line);
}

void sync_show_end(const struct sync *s)
{
	if (s->shown.terminal)
		log_progress("%s", "");
}

void sync_show_phase_done(const struct sync *s)
{
	SYNC_FOREACH_TABLE(s, t) {
		if (s->state.phase == SYNC_COPY)
			log_info("%s: copied %" PRIu64 " item%s", t->name[SYNC_SOURCE], t->copied,
			         t->copied == 1 ? "" : "s");
		else
			log_info("%s: verified %" PRIu64 " item%s; %" PRIu64 " repaired and %" PRIu64
			         " read units so far",
			         t->name[SYNC_SOURCE], t->items, t->items == 1 ? "" : "s", t->repaired,
			         t->read_milliunits / 1000);
	}
}

/* --- readiness */

static struct sync_forecast forecast_of(const struct sync *s)
{
	bool running = s->o.status || s->o.check ? sync_files_are_locked(s->o.state) : !s->o.once;

	return sync_forecast(&s->state, running, s->o.settle_ms, sync_wall_ms());
}

static uint64_t pause_s(const struct sync_forecast *f)
{
	return (f->pause_ms + 999) / 1000;
}

static void tell_forecast(const struct sync *s, const struct sync_forecast *f)
{
	if (f->hindrance == NULL)
		log_info("ready for the cut-over; the expected pause is %" PRIu64 " s", pause_s(f));
	else
		(s->o.check ? log_err : log_info)("not ready for the cut-over: %s", f->hindrance);
}

bool sync_show_readiness(const struct sync *s)
{
	struct sync_forecast f = forecast_of(s);
	bool ready = f.hindrance == NULL;

	tell_forecast(s, &f);
	free(f.hindrance);
	return ready;
}

void sync_show_new_readiness(struct sync *s)
{
	struct sync_forecast f;

	if (s->state.phase < SYNC_FOLLOW || s->shown.readiness_ms == 0) /* the first turns correct what was saved */
		s->shown.readiness_ms = clock_ms() + READINESS_MS;
	if (clock_ms() < s->shown.readiness_ms)
		return;
	s->shown.readiness_ms = clock_ms() + READINESS_MS;
	f = forecast_of(s);
	if (!s->shown.told_readiness || s->shown.ready != (f.hindrance == NULL))
		tell_forecast(s, &f);
	s->shown.told_readiness = true;
	s->shown.ready = f.hindrance == NULL;
	free(f.hindrance);
}

/* --- standard output */

int sync_show_difference(const struct sync *s, const struct sync_item *item, const char *kind)
{
	struct buf line = { 0 };
	struct json_write w = { .b = &line };
	bool repaired = !s->read_only && s->state.phase < SYNC_ENDED;

	if (s->o.json) {
		json_write_object(&w);
		json_put_str(&w, "difference", kind);
		json_put_str(&w, "table", item->table->name[SYNC_SOURCE]);
		json_put_raw(&w, "key", bytes_str(item->key));
		json_put_bool(&w, "repaired", repaired);
		json_write_object_end(&w);
	} else {
		buf_fmt(&line, "%s\t%s\t", kind, item->table->name[SYNC_SOURCE]);
		sync_item_put_key(&line, item);
		buf_str(&line, repaired ? "\trepaired" : "");
	}
	buf_str(&line, "\n");
	sync_show_end(s);
	return out_finish(&line);
}

int sync_show_status(const struct sync *s)
{
	bool running = sync_files_are_locked(s->o.state);
	bool back = (s->state.cut_overs - (s->state.phase >= SYNC_ENDED)) % 2 == 1;
	bool lags = s->state.phase < SYNC_ENDED && !s->state.gap;
	struct sync_forecast f = forecast_of(s);
	struct report r;
	int code;

	if (!s->o.json)
		log_info("from %s%s to %s%s", SYNC_SERVER_ARG(s->state.server[SYNC_SOURCE]),
		         SYNC_SERVER_ARG(s->state.server[SYNC_TARGET]));
	report_begin(&r, s->o.json);
	SYNC_FOREACH_TABLE(s, t) {
		double lag = lag_s(t->applied_ms);

		REPORT_ROW(&r, { "table", .text = t->name[SYNC_SOURCE] }, { "target", .text = t->name[SYNC_TARGET] },
		           { "from", .text = sync_server_name(&s->state.server[SYNC_SOURCE]), .hidden = true },
		           { "to", .text = sync_server_name(&s->state.server[SYNC_TARGET]), .hidden = true },
		           { "phase", .text = sync_phase_names[s->state.phase] },
		           { "running", REPORT_BOOL, .number = running },
		           { "back", REPORT_BOOL, .number = back, .hidden = !back },
		           { "copied", REPORT_NUMBER, .number = t->copied },
		           { "compared", REPORT_NUMBER, .number = t->compared },
		           { "repaired", REPORT_NUMBER, .number = t->repaired },
		           { "refused", REPORT_NUMBER, .number = t->refused },
		           { "changes", REPORT_NUMBER, .number = t->changes },
		           { "read_units", REPORT_NUMBER, .number = t->read_milliunits / 1000 },
		           { "lag_s", REPORT_REAL, .real = lag, .decimals = 1, .title = "LAG", .none = !lags,
		             .shown = lags ? report_fmt(&r, "%.1fs", lag) : NULL },
		           { "differing", REPORT_NUMBER, .number = t->differing, .hidden = true },
		           { "ready", REPORT_BOOL, .number = f.hindrance == NULL, .hidden = true },
		           { "not_ready", .text = f.hindrance, .none = f.hindrance == NULL, .hidden = true },
		           { "pause_s", REPORT_NUMBER, .number = pause_s(&f), .none = f.pause_ms == 0,
		             .hidden = true });
	}
	code = report_end(&r);
	if (!s->o.json && lags)
		tell_forecast(s, &f);
	free(f.hindrance);
	if (code != 0 || !s->state.gap)
		return code;
	log_err("the stream has lost changes that never reached the target; run `ddb sync --state %s --repair`",
	        s->o.state);
	return DDB_EXIT_WINDOW;
}
