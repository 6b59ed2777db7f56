/* The sub-command pull: prints the changes of one region's replica, or all its rows. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/timestamp.h"
#include "cmd.h"
#include "row_line.h"
#include "tool.h"

#define PAGE_BYTES (256u << 10)
#define POLL_MS 250

struct position { /* in a change log, as in global_changes */
	uint64_t time;
	uint16_t n;
};

struct cursor { /* of one partition */
	struct buf low, high;
	struct position at;   /* all up to here is printed */
	struct position head; /* the newest change when the pull began */
};

struct pull {
	struct tool tool;
	struct rpc_relay from;
	bool all, follow;
	struct cursor *cursor; /* in no order */
	size_t cursors;
	struct rpc_relay_request q;
	struct buf out;
	uint64_t rows;
	bool trimmed; /* the change log lacks changes that are wanted */
};

static bool is_before(struct position a, struct position b)
{
	return a.time < b.time || (a.time == b.time && a.n < b.n);
}

static int flush(struct pull *p)
{
	int code = out_write(buf_view(&p->out));

	buf_clear(&p->out);
	return code;
}

static int malformed(struct pull *p)
{
	return tool_code(&p->tool, &p->from, rpc_relay_malformed(&p->from));
}

/* Sends p->q.  The page points into it. */
static int ask(struct pull *p, struct msg_global_page *page)
{
	enum result result;

	if (signals_asked(&p->tool.stop))
		return DDB_EXIT_INCOMPLETE;
	result = rpc_relay_ask(&p->from, &p->q, 1);
	p->trimmed = result == RESULT_TRIMMED;
	if (result != RESULT_OK)
		return p->trimmed ? DDB_EXIT_WINDOW : tool_code(&p->tool, &p->from, result);
	if (!msg_get_global_page(buf_view(&p->q.answer), page, MSG_VERSION) ||
	    (p->q.high.n > 0 && bytes_cmp(buf_view(&p->q.high), buf_view(&p->q.key)) <= 0))
		return malformed(p);
	return 0;
}

static int ask_changes(struct pull *p, struct bytes key, struct position after, struct msg_global_page *page)
{
	rpc_relay_request_set(&p->q, MSG_global_changes, key);
	msg_put_global_changes(&p->q.body, &(struct msg_global_changes){ after.time, after.n, PAGE_BYTES },
	                       MSG_VERSION);
	return ask(p, page);
}

/* A scan passes all tombstones, so its filter is applied here again. */
static int print_rows(struct pull *p, struct bytes rows, const struct msg_global_scan *filter)
{
	struct msg_global_row row;
	struct bytes part;

	while (msg_list_next(&rows, &part)) {
		if (!msg_get_global_row(part, &row, MSG_VERSION))
			return malformed(p);
		if (filter != NULL && filter->origin != 0 &&
		    (row.region != filter->origin || row.written <= filter->since))
			continue;
		if (!row_line_put_row(&p->out, &p->from.table, &p->from.global, row.key, row.item,
		                      rpc_relay_version(&row), row.written))
			return malformed(p);
		p->rows++;
	}
	return flush(p);
}

/* --- cursors ------------------------------------------------------------------------------------------------------ */

static void add_cursor(struct pull *p, struct bytes low, struct bytes high, struct position at, struct position head)
{
	struct cursor c = { .at = at, .head = head };

	buf_bytes(&c.low, low);
	buf_bytes(&c.high, high);
	MEM_PUSH(p->cursor, p->cursors, c);
}

static void drop_cursors(struct pull *p)
{
	for (size_t i = 0; i < p->cursors; i++) {
		buf_fini(&p->cursor[i].low);
		buf_fini(&p->cursor[i].high);
	}
	p->cursors = 0;
}

/* Gives each partition a cursor after the time `since`. */
static int start_cursors(struct pull *p, uint64_t since)
{
	struct bytes low = BYTES_NONE;
	struct msg_global_page page;

	drop_cursors(p);
	do {
		int code = ask_changes(p, low, (struct position){ UINT64_MAX, 0 }, &page);

		if (code != 0)
			return code;
		add_cursor(p, low, buf_view(&p->q.high), (struct position){ since, UINT16_MAX },
		           (struct position){ page.next_time, page.next_n });
		low = buf_view(&p->cursor[p->cursors - 1].high);
	} while (low.n > 0);
	return 0;
}

/* All that was written up to this time is printed. */
static uint64_t printed_until(const struct pull *p)
{
	uint64_t until = UINT64_MAX;

	for (const struct cursor *c = p->cursor; c < p->cursor + p->cursors; c++) {
		uint64_t time = c->at.n == UINT16_MAX || c->at.time == 0 ? c->at.time : c->at.time - 1;

		until = time < until ? time : until;
	}
	return until;
}

/* Prints the next page of cursor i.  *more: it is known that another page is there. */
static int turn_page(struct pull *p, size_t i, bool *more)
{
	struct cursor was = p->cursor[i];
	struct msg_global_page page;
	int code = ask_changes(p, buf_view(&was.low), was.at, &page);
	struct bytes high = buf_view(&p->q.high);

	if (code == 0)
		code = print_rows(p, page.rows, NULL);
	if (code != 0)
		return code;
	*more |= page.more;
	p->cursor[i].at = (struct position){ page.next_time, page.next_n };
	if (high.n > 0 && (was.high.n == 0 || bytes_cmp(high, buf_view(&was.high)) < 0)) {
		/* A split.  The child has only changes that are later than the head, and it may have them already. */
		add_cursor(p, high, buf_view(&was.high), was.at, was.at);
		buf_set(&p->cursor[i].high, high);
	}
	return 0;
}

static int print_changes(struct pull *p)
{
	for (;;) {
		bool more = false, due = p->follow;

		for (size_t i = 0; i < p->cursors; i++) {
			int code = p->follow || is_before(p->cursor[i].at, p->cursor[i].head) ? turn_page(p, i, &more)
			                                                                      : 0;

			if (code != 0)
				return code;
			due |= is_before(p->cursor[i].at, p->cursor[i].head);
		}
		if (!due)
			return 0;
		if (!more)
			rpc_rest(p->tool.link, POLL_MS);
	}
}

/* --- scans -------------------------------------------------------------------------------------------------------- */

/* The cursors begin first, so that the scan and the changes together miss nothing. */
static int print_scan(struct pull *p, uint32_t origin, uint64_t since)
{
	struct msg_global_scan scan = { .origin = origin, .since = since, .bytes_max = PAGE_BYTES };
	int code = start_cursors(p, since);
	struct msg_global_page page;
	struct bytes from = BYTES_NONE;

	while (code == 0) {
		rpc_relay_request_set(&p->q, MSG_global_scan, from);
		msg_put_global_scan(&p->q.body, &scan, MSG_VERSION);
		code = ask(p, &page);
		if (code == 0)
			code = print_rows(p, page.rows, &scan);
		if (code != 0)
			return code;
		from = page.more ? page.next_key : buf_view(&p->q.high);
		if (from.n == 0)
			break;
	}
	for (size_t i = 0; i < p->cursors && code == 0; i++)
		p->cursor[i].at = p->cursor[i].head;
	return code;
}

/* --- the command -------------------------------------------------------------------------------------------------- */

/* since = 0: no change log reaches back to the beginning, so a scan does. */
static int print_all(struct pull *p, uint64_t since)
{
	uint32_t origin = global_region_id(bytes_str(p->from.region));
	int code = since > 0 ? start_cursors(p, since) : print_scan(p, p->all ? 0 : origin, 0);

	while (code == 0) {
		code = print_changes(p);
		/* A signal is the way to end --follow, and the cursors say how far it has got. */
		if (code == 0 || (code == DDB_EXIT_INCOMPLETE && p->follow))
			return 0;
		if (!p->trimmed)
			break;
		log_warn("the change log of region %s does not reach back to the requested time; printing only the "
		         "latest version of each item",
		         p->from.region);
		code = print_scan(p, origin, printed_until(p));
	}
	return code;
}

static int pull(struct pull *p, uint64_t since)
{
	int code;

	row_line_put_begin(&p->out, &p->from.table, &p->from.global);
	code = flush(p);
	if (code == 0)
		code = print_all(p, since);
	if (code == DDB_EXIT_INCOMPLETE)
		log_err("stopped by a signal; the output is not complete");
	if (code != 0)
		return code;
	row_line_put_end(&p->out, &p->from.table, p->rows, printed_until(p));
	return flush(p);
}

int cmd_pull(int argc, char **argv)
{
	struct pull p = { .tool.patience_ms = TOOL_PATIENCE_MS };
	const char *from = NULL, *since_text = NULL;
	const struct opt opts[] = {
		OPT_STR(0, "from", "REGION", "read the replica in this remote region (default: the local one)", &from),
		OPT_FLAG('a', "all", "print all items and tombstones, whichever region wrote them", &p.all),
		OPT_STR(0, "since", "TIME", "print every change after this time, such as '10m ago'", &since_text),
		OPT_FLAG('f', "follow", "keep printing changes until interrupted", &p.follow),
		TOOL_OPTS(p.tool),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-relay pull",
		.operands = "TABLE",
		.what = "print a region's writes to a global table, as JSON lines",
		.example = "ddb-relay pull music --from eu-west-1 >music.jsonl",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	const char *table = argv[opt_parse(&usage, argc, argv)];
	uint64_t since = 0;
	int code;

	if (!table_name_ok(bytes_str(table)))
		opt_fail(&usage, "\"%s\": a table name must have 3 to 255 letters, digits and . - _", table);
	if (since_text != NULL && p.all)
		opt_fail(&usage, "--all prints all rows, so it cannot be used with --since");
	if (since_text != NULL && !timestamp_parse(since_text, clock_wall_us(), &since))
		opt_fail(&usage, "--since \"%s\": expected a time such as 2026-12-23T16:00:00Z or '10m ago'",
		         since_text);
	code = tool_open(&p.tool);
	if (code == 0)
		code = tool_replica(&p.tool, from, table, &p.from);
	if (code == 0)
		code = pull(&p, since);
	drop_cursors(&p);
	free(p.cursor);
	buf_fini(&p.out);
	rpc_relay_request_fini(&p.q);
	rpc_relay_fini(&p.from);
	tool_close(&p.tool);
	return code;
}
