/*
 * pipeline: the pages of one reader, a cursor or a fill, between reading and writing.  The reader goes on from `next`
 * while earlier pages are being written.  `done` follows, and never passes a row that is not written.  If a page fails,
 * all are dropped, and the reader begins again at `done`.
 */
#ifndef RELAY_LINKS_PIPELINE_H
#define RELAY_LINKS_PIPELINE_H

#include "data/global.h"
#include "links/delivery.h"

/* A reader's place, after a page. */
struct pipeline_mark {
	uint64_t time; /* with n: in a change log */
	uint16_t n;
	struct global_witness witness;
	struct bytes key;  /* in a scan */
	bool more;         /* the peer had more than this page */
	uint64_t fresh_at; /* when the last page was asked for after which it had no more */
	uint64_t wall;     /* the peer's clock when it sent the page; 0: unknown */
	bool inherited;    /* from an earlier relay, so `more` and fresh_at are not known */
};

struct pipeline {
	const struct source *source;
	bool of_fill;
	struct pipeline_mark done, next; /* they own their keys */
	struct ask ask;                  /* the reader's request for the page after `next` */
	struct retry retry;              /* of that request, and of the writes */
	TAILQ_HEAD(pipeline_pages, pipeline_page) pages;
	size_t npages;
};

/* ask: only done and arg.  p must not move afterwards. */
void pipeline_init(struct pipeline *p, const struct source *source, bool of_fill, struct ask ask);
void pipeline_fini(struct pipeline *p);
void pipeline_seek(struct pipeline *p, const struct pipeline_mark *to); /* drop all pages, and cancel the request */

/* The rows from `next` up to `end`.  False: they are malformed, and nothing changes. */
bool pipeline_add(struct pipeline *p, struct bytes rows, const struct pipeline_mark *end);
/* Go on writing.  True: the reader should ask for a page now. */
bool pipeline_step(struct pipeline *p);

#endif
