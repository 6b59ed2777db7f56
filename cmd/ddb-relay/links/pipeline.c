#include "links/pipeline.h"

#include <stdlib.h>

#include "base/mem.h"

#define WRITING_MAX 2 /* pages; so one is read while another is written */
#define PAGES_MAX 64  /* with those that wait for locked items */

struct pipeline_page {
	TAILQ_ENTRY(pipeline_page) link;
	struct delivery *delivery;
	struct pipeline_mark end;
};

static void set_mark(struct pipeline_mark *mark, const struct pipeline_mark *to)
{
	struct bytes old = mark->key;

	*mark = *to;
	mark->key = bytes_copy_or_none(to->key);
	free((void *)old.p);
}

static void drop_page(struct pipeline *p, struct pipeline_page *page)
{
	TAILQ_REMOVE(&p->pages, page, link);
	p->npages--;
	delivery_free(page->delivery);
	free((void *)page->end.key.p);
	free(page);
}

void pipeline_init(struct pipeline *p, const struct source *source, bool of_fill, struct ask ask)
{
	*p = (struct pipeline){ .source = source, .of_fill = of_fill, .ask = ask };
	TAILQ_INIT(&p->pages);
}

void pipeline_seek(struct pipeline *p, const struct pipeline_mark *to)
{
	ask_cancel(&p->ask);
	while (!TAILQ_EMPTY(&p->pages))
		drop_page(p, TAILQ_FIRST(&p->pages));
	set_mark(&p->next, to);
	set_mark(&p->done, &p->next);
}

void pipeline_fini(struct pipeline *p)
{
	pipeline_seek(p, &(struct pipeline_mark){ 0 });
	retry_clear(&p->retry);
}

/* All rows between the page `before` and `end` are written.  before = NULL: no earlier page is unfinished. */
static void pass(struct pipeline *p, struct pipeline_page *before, const struct pipeline_mark *end)
{
	set_mark(before != NULL ? &before->end : &p->done, end);
	if (before == NULL)
		retry_clear(&p->retry);
}

bool pipeline_add(struct pipeline *p, struct bytes rows, const struct pipeline_mark *end)
{
	struct pipeline_page *page;
	struct delivery *d;

	if (rows.n == 0) {
		pass(p, TAILQ_LAST(&p->pages, pipeline_pages), end);
	} else {
		d = delivery_new(p->source, &p->retry, rows, p->of_fill, end->wall);
		if (d == NULL)
			return false;
		page = mem_new(sizeof *page);
		page->delivery = d;
		set_mark(&page->end, end);
		TAILQ_INSERT_TAIL(&p->pages, page, link);
		p->npages++;
	}
	set_mark(&p->next, end);
	return true;
}

bool pipeline_step(struct pipeline *p)
{
	size_t writing = 0;

	for (struct pipeline_page *page = TAILQ_FIRST(&p->pages), *next; page != NULL; page = next) {
		enum delivery_state state = delivery_step(page->delivery);

		next = TAILQ_NEXT(page, link);
		writing += state == DELIVERY_WRITING;
		if (state == DELIVERY_DONE) {
			pass(p, TAILQ_PREV(page, pipeline_pages, link), &page->end);
			drop_page(p, page);
		} else if (state == DELIVERY_FAILED) {
			pipeline_seek(p, &p->done);
			writing = 0;
			break;
		}
	}
	return !ask_is_open(&p->ask) && writing < WRITING_MAX && p->npages < PAGES_MAX &&
	       sink_reached(p->source->sink, p->retry.at);
}
