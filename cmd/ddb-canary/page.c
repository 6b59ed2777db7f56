#include "page.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "json/json.h"

#define READ_SECONDS 30

void page_refresh(struct page *p, uint64_t now, bool written)
{
	if (!written && now - p->read_at < READ_SECONDS)
		return;
	p->read_at = now;
	summary_read(&p->summary, p->canary->o.home, now);
}

static struct page_view *view_new(const struct page *p)
{
	struct page_view *v = mem_new(sizeof *v);
	struct canary *c = p->canary;

	for (size_t i = 0; i < sizeof p->cluster->id; i++)
		snprintf(v->cluster + 2 * i, 3, "%02x", p->cluster->id[i]);
	v->region = p->cluster->region;
	v->zone = c->o.zone;
	v->regions = c->o.regions;
	v->objective = c->o.objective;
	v->now = clock_wall_us() / 1000000;
	v->summary = p->summary;
	pthread_mutex_lock(&c->lock);
	v->succeeded_at = c->tally.succeeded_at;
	v->failover = c->failover;
	v->state = tally_state(&c->tally, v->now);
	v->seconds = tally_last(&c->tally, v->now, PAGE_NOW_SECONDS);
	v->minutes = tally_last(&c->tally, v->now, AVAILABILITY_SECONDS);
	v->hour = tally_last(&c->tally, v->now, TALLY_HOUR_SECONDS);
	buf_bytes(&v->why, buf_view(&c->why));
	tally_each(&c->tally, summary_add, &v->summary);
	pthread_mutex_unlock(&c->lock);
	return v;
}

static void view_free(struct page_view *v)
{
	if (v == NULL)
		return;
	buf_fini(&v->why);
	free(v);
}

/* --- for programs ------------------------------------------------------------------------------------------------- */

static void put_sum(struct json_write *w, const char *name, struct tally_sum s)
{
	json_put_object(w, name);
	json_put_u64(w, "sent", s.sent);
	json_put_u64(w, "failed", s.failed);
	json_put_u64(w, "wrong", s.wrong);
	json_write_object_end(w);
}

static void put_days(struct json_write *w, const struct summary *p)
{
	char date[AVAILABILITY_DATE_BYTES];

	json_put_array(w, "days");
	for (size_t i = 0; i < SUMMARY_DAYS; i++) {
		if (p->day[i].sent == 0)
			continue;
		availability_date(summary_day_begin(p, i), date);
		json_write_object(w);
		json_put_str(w, "day", date);
		json_put_double(w, "percent", summary_percent(&p->day[i]), 4);
		json_write_object_end(w);
	}
	json_write_array_end(w);
}

static void put_regions(struct json_write *w, const struct page_view *v)
{
	json_put_u64(w, "failovers", v->failover.failovers);
	json_put_array(w, "regions");
	for (unsigned r = 0; r < v->failover.n; r++) {
		json_write_object(w);
		json_put_str(w, "region", v->regions->v[r].name);
		json_put_bool(w, "healthy", failover_is_healthy(&v->failover, r));
		json_put_u64(w, "served", v->failover.region[r].served);
		json_write_object_end(w);
	}
	json_write_array_end(w);
}

static void put_json(const struct page_view *v, struct buf *out)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	json_put_str(&w, "state", alarm_states[v->state]);
	json_put_str(&w, "zone", v->zone);
	json_put_str(&w, "cluster", v->cluster);
	json_put_u64(&w, "time", v->now);
	put_sum(&w, "five_minutes", v->minutes);
	put_sum(&w, "hour", v->hour);
	put_days(&w, &v->summary);
	if (v->failover.n > 1)
		put_regions(&w, v);
	json_write_object_end(&w);
	buf_str(out, "\n");
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

void page_answer(struct http_req *req, void *arg)
{
	struct page *p = arg;
	const struct httpmsg *m = http_msg(req);
	const char *type = "text/html; charset=utf-8";
	struct page_view *v = NULL;
	struct buf out = { 0 };
	int status = 200;

	if (!bytes_eq(m->method, BYTES_LIT("GET"))) {
		status = 405;
	} else if (bytes_eq(m->path, BYTES_LIT("/"))) {
		v = view_new(p);
		page_html(v, &out);
	} else if (bytes_eq(m->path, BYTES_LIT("/status.json"))) {
		type = "application/json";
		v = view_new(p);
		put_json(v, &out);
	} else if (bytes_eq(m->path, BYTES_LIT("/metrics"))) {
		metrics_page_answer(&p->metrics, req);
		return;
	} else {
		status = 404;
	}
	http_answer(req, status, status == 200 ? type : NULL, buf_view(&out));
	view_free(v);
	buf_fini(&out);
}
