#include "core/sync_state.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "follow/positions.h"
#include "json/json_fields.h"
#include "json/json_list.h"
#include "json/json_member.h"

#define DAMAGED "it is damaged"
#define SIZE_SAMPLES 16 /* of the moving average */

const char *const sync_side_names[] = { "source", "target" };
const char *const sync_phase_names[] = { "copy", "verify", "follow", "ended", "cut-over" };

/* A page is applied before the next is read, so no record ever waits in a queue. */
static void *new_queue(const void *unused)
{
	(void)unused;
	return mem_new(sizeof(uint64_t));
}

static bool is_empty(const void *queue)
{
	(void)queue;
	return true;
}

static const struct shards_consumer consumer = { new_queue, free, is_empty, is_empty };

struct sync_table *sync_state_add(struct sync_state *s, struct bytes source, struct bytes target)
{
	struct shards none = { .consumer = &consumer, .reads_past_goal = true, .spares_idle = true };

	MEM_PUSH(s->tables, s->tables_n,
	         (struct sync_table){ .name = { mem_copy(source.p, source.n), mem_copy(target.p, target.n) },
	                              .stream = { { .shards = none }, { .shards = none } } });
	return &s->tables[s->tables_n - 1];
}

/* If two threads race, one sample is lost. */
void sync_table_note_size(struct sync_table *t, size_t item_bytes)
{
	uint64_t mean = t->item_bytes;

	t->item_bytes = mean > 0 ? (mean * (SIZE_SAMPLES - 1) + item_bytes) / SIZE_SAMPLES : item_bytes;
}

bool sync_table_has_images(const struct sync_table *t, enum sync_side side)
{
	return strncmp(t->stream[side].view, "NEW_", 4) == 0;
}

void sync_table_forget_stream(struct sync_table *t, enum sync_side side)
{
	struct sync_stream *stream = &t->stream[side];

	free(stream->view);
	stream->view = NULL;
	client_stream_listing_fini(&stream->listing);
	shards_clear(&stream->shards);
}

static void clear_segments(struct sync_scan *scan)
{
	for (size_t i = 0; i < scan->segments_n; i++) {
		free(scan->segments[i].after);
		scan->segments[i] = (struct sync_segment){ .done = false };
	}
	scan->segments_n = 0;
}

const char *sync_server_name(const struct sync_server *server)
{
	const char *names[] = { server->endpoint, server->home, server->profile, server->region };

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (names[i] != NULL)
			return names[i];
	return "";
}

const char *sync_server_kind(const struct sync_server *server)
{
	const char *name = sync_server_name(server);

	return name == server->profile ? "the profile " : name == server->region ? "DynamoDB in " : "";
}

void sync_server_fini(struct sync_server *server)
{
	free(server->home);
	free(server->endpoint);
	free(server->region);
	free(server->profile);
	*server = (struct sync_server){ .home = NULL };
}

void sync_state_remove(struct sync_state *s, size_t i)
{
	struct sync_table *t = &s->tables[i];

	for (enum sync_side side = 0; side < SYNC_SIDES; side++) {
		free(t->name[side]);
		free(t->id[side]);
		schema_fini(&t->schema[side]);
		sync_table_forget_stream(t, side);
	}
	free(t->obstacle);
	memmove(t, t + 1, (--s->tables_n - i) * sizeof *t);
}

void sync_state_fini(struct sync_state *s)
{
	while (s->tables_n > 0)
		sync_state_remove(s, s->tables_n - 1);
	free(s->tables);
	sync_server_fini(&s->server[SYNC_SOURCE]);
	sync_server_fini(&s->server[SYNC_TARGET]);
	clear_segments(&s->scan);
	*s = (struct sync_state){ .tables = NULL };
}

/* --- phases */

void sync_state_begin(struct sync_state *s, enum sync_phase phase)
{
	s->phase = phase;
	clear_segments(&s->scan);
	s->scan.table = 0;
	s->scan.side = SYNC_SOURCE;
	for (size_t i = 0; i < s->tables_n; i++)
		s->tables[i].compared = s->tables[i].refused = s->tables[i].differing = 0;
}

bool sync_state_is_scanning(const struct sync_state *s)
{
	return s->phase <= SYNC_VERIFY && s->scan.table < s->tables_n;
}

bool sync_state_is_watching(const struct sync_state *s)
{
	return (s->phase == SYNC_VERIFY || s->phase == SYNC_FOLLOW) && !s->journal.incomplete;
}

void sync_state_next_scan(struct sync_state *s)
{
	struct sync_scan *scan = &s->scan;
	struct sync_table *t = &s->tables[scan->table];

	for (size_t i = 0; i < scan->segments_n; i++)
		if (!scan->segments[i].done)
			return;
	clear_segments(scan);
	if (scan->side == SYNC_SOURCE)
		t->items = s->phase == SYNC_COPY ? t->copied : t->compared;
	scan->side = s->phase == SYNC_VERIFY && scan->side == SYNC_SOURCE ? SYNC_TARGET : SYNC_SOURCE;
	scan->table += scan->side == SYNC_SOURCE;
}

uint64_t sync_state_applied_ms(const struct sync_state *s)
{
	uint64_t ms = UINT64_MAX;

	for (size_t i = 0; i < s->tables_n; i++)
		if (s->tables[i].applied_ms < ms)
			ms = s->tables[i].applied_ms;
	return ms;
}

#define SWAP_SIDES(type, pair)                             \
	do {                                               \
		type source_ = (pair)[SYNC_SOURCE];        \
		(pair)[SYNC_SOURCE] = (pair)[SYNC_TARGET]; \
		(pair)[SYNC_TARGET] = source_;             \
	} while (0)

void sync_state_swap_sides(struct sync_state *s)
{
	SWAP_SIDES(struct sync_server, s->server);
	SWAP_SIDES(uint64_t, s->limits.read_units);
	SWAP_SIDES(uint64_t, s->timing.page_us);
	for (size_t i = 0; i < s->tables_n; i++) {
		SWAP_SIDES(char *, s->tables[i].name);
		SWAP_SIDES(char *, s->tables[i].id);
	}
}

void sync_state_reverse(struct sync_state *s)
{
	sync_state_swap_sides(s);
	s->owner = s->released = s->timing.enabling_ms = 0;
	for (struct sync_table *t = s->tables; t < s->tables + s->tables_n; t++) {
		SWAP_SIDES(struct sync_stream, t->stream);
		t->own_stream = t->on_demand = false;
		t->applied_ms = s->ended_ms;
		t->copied = t->changes = t->repaired = 0;
		t->read_milliunits = 0;
	}
	sync_state_begin(s, SYNC_FOLLOW);
}

/* --- writing */

static void put_server(struct json_write *w, const char *name, const struct sync_state *s, enum sync_side side)
{
	const struct sync_server *server = &s->server[side];

	json_put_object(w, name);
	json_put_optional(w, "Home", server->home);
	json_put_optional(w, "Endpoint", server->endpoint);
	json_put_optional(w, "Region", server->region);
	json_put_optional(w, "Profile", server->profile);
	json_put_u64(w, "ReadUnits", s->limits.read_units[side]);
	json_put_u64(w, "PageUs", s->timing.page_us[side]);
	json_write_object_end(w);
}

static void put_stream(struct json_write *w, const struct sync_stream *stream)
{
	json_put_str(w, "StreamViewType", stream->view);
	positions_write(w, &stream->shards, NULL);
}

static void put_table(struct json_write *w, const struct sync_table *t)
{
	json_write_object(w);
	json_put_str(w, "SourceName", t->name[SYNC_SOURCE]);
	json_put_str(w, "SourceId", t->id[SYNC_SOURCE]);
	json_put_str(w, "TargetName", t->name[SYNC_TARGET]);
	json_put_str(w, "TargetId", t->id[SYNC_TARGET]);
	json_put_u64(w, "Items", t->items);
	json_put_u64(w, "ItemBytes", t->item_bytes);
	json_put_u64(w, "Copied", t->copied);
	json_put_u64(w, "Changes", t->changes);
	json_put_u64(w, "Compared", t->compared);
	json_put_u64(w, "Repaired", t->repaired);
	json_put_u64(w, "Refused", t->refused);
	json_put_u64(w, "ReadMilliunits", t->read_milliunits);
	json_put_u64(w, "Applied", t->applied_ms);
	json_put_u64(w, "Differing", t->differing);
	json_put_bool(w, "OwnStream", t->own_stream);
	json_put_bool(w, "OnDemand", t->on_demand);
	json_put_optional(w, "Obstacle", t->obstacle);
	put_stream(w, &t->stream[SYNC_SOURCE]);
	if (t->stream[SYNC_TARGET].view != NULL) {
		json_put_object(w, "Back");
		put_stream(w, &t->stream[SYNC_TARGET]);
		json_write_object_end(w);
	}
	json_write_object_end(w);
}

static void write_scan(struct json_write *w, const struct sync_scan *scan)
{
	json_put_u64(w, "ScanTable", scan->table);
	json_put_bool(w, "ScanOfTarget", scan->side == SYNC_TARGET);
	json_put_array(w, "Segments");
	for (size_t i = 0; i < scan->segments_n; i++) {
		json_write_object(w);
		json_put_bool(w, "Done", scan->segments[i].done);
		if (scan->segments[i].after != NULL)
			json_put_raw(w, "After", bytes_str(scan->segments[i].after));
		json_write_object_end(w);
	}
	json_write_array_end(w);
}

void sync_state_write(const struct sync_state *s, struct buf *out)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	json_put_u64(&w, "SyncVersion", SYNC_STATE_VERSION);
	json_put_str(&w, "Phase", sync_phase_names[s->phase]);
	put_server(&w, "Source", s, SYNC_SOURCE);
	put_server(&w, "Target", s, SYNC_TARGET);
	json_put_u64(&w, "CutOvers", s->cut_overs);
	json_put_u64(&w, "Ended", s->ended_ms);
	json_put_u64(&w, "Owner", s->owner);
	json_put_u64(&w, "Released", s->released);
	json_put_u64(&w, "Parallel", s->limits.parallel);
	json_put_u64(&w, "Readers", s->limits.readers);
	json_put_u64(&w, "EnablingMs", s->timing.enabling_ms);
	json_put_bool(&w, "Gap", s->gap);
	json_put_bool(&w, "Disabling", s->disabling);
	json_put_u64(&w, "JournalStart", s->journal.start);
	json_put_u64(&w, "JournalBytes", s->journal.bytes);
	json_put_u64(&w, "JournalKeys", s->journal.keys);
	json_put_bool(&w, "JournalIncomplete", s->journal.incomplete);
	write_scan(&w, &s->scan);
	json_put_array(&w, "Tables");
	for (size_t i = 0; i < s->tables_n; i++)
		put_table(&w, &s->tables[i]);
	json_write_array_end(&w);
	json_write_object_end(&w);
	buf_str(out, "\n");
}

/* --- reading */

static bool read_server(struct sync_state *s, enum sync_side side, struct bytes text, const char *name)
{
	struct sync_server *server = &s->server[side];
	const struct json_field fields[] = {
		{ "Home", .text = &server->home },
		{ "Endpoint", .text = &server->endpoint },
		{ "Region", .text = &server->region },
		{ "Profile", .text = &server->profile },
		{ "ReadUnits", .number = &s->limits.read_units[side] },
		{ "PageUs", .number = &s->timing.page_us[side] },
	};
	struct bytes object;

	return json_member(text, name, &object) && json_fields_parse(object, fields, ARRAY_LEN(fields));
}

static bool read_counts(struct sync_table *t, struct bytes text)
{
	uint64_t milliunits = 0, item_bytes = 0;
	const struct json_field fields[] = {
		{ "SourceId", .text = &t->id[SYNC_SOURCE] }, { "TargetId", .text = &t->id[SYNC_TARGET] },
		{ "LargestItem", .number = &item_bytes }, /* of 72cd8ac3 */
		{ "ItemBytes", .number = &item_bytes },      { "Items", .number = &t->items },
		{ "Copied", .number = &t->copied },          { "Changes", .number = &t->changes },
		{ "Compared", .number = &t->compared },      { "Repaired", .number = &t->repaired },
		{ "Refused", .number = &t->refused },        { "ReadMilliunits", .number = &milliunits },
		{ "Applied", .number = &t->applied_ms },     { "Differing", .number = &t->differing },
		{ "OwnStream", .flag = &t->own_stream },     { "OnDemand", .flag = &t->on_demand },
		{ "Obstacle", .text = &t->obstacle },
	};
	bool ok = json_fields_parse(text, fields, ARRAY_LEN(fields));

	t->read_milliunits = milliunits;
	t->item_bytes = item_bytes;
	return ok && t->id[SYNC_SOURCE] != NULL && t->id[SYNC_TARGET] != NULL;
}

static bool read_stream(struct sync_stream *stream, struct bytes text)
{
	stream->view = json_member_text(text, "StreamViewType");
	return stream->view != NULL && positions_read(&stream->shards, text);
}

static bool read_back(const struct sync_state *s, struct sync_table *t, struct bytes text)
{
	return json_member(text, "Back", &text) ? read_stream(&t->stream[SYNC_TARGET], text) : s->phase < SYNC_ENDED;
}

static bool read_tables(struct sync_state *s, struct bytes text)
{
	struct json_list l = json_list_in(text, "Tables");
	struct bytes object;
	bool ok = true;

	while (ok && s->tables_n < SYNC_TABLES_MAX && json_list_next(&l, &object)) {
		char *source = json_member_text(object, "SourceName"), *target = json_member_text(object, "TargetName");
		struct sync_table *t = source != NULL && target != NULL
		                               ? sync_state_add(s, bytes_str(source), bytes_str(target))
		                               : NULL;

		ok = t != NULL && read_counts(t, object) && read_stream(&t->stream[SYNC_SOURCE], object) &&
		     read_back(s, t, object);
		free(source);
		free(target);
	}
	return ok && !json_list_next(&l, &object) && l.whole && s->tables_n > 0;
}

static bool read_segments(struct sync_scan *scan, struct bytes text)
{
	struct json_list l = json_list_in(text, "Segments");
	struct bytes object, raw;

	while (json_list_next(&l, &object)) {
		if (scan->segments_n == SYNC_PARALLEL_MAX)
			return false;
		scan->segments[scan->segments_n++] = (struct sync_segment){
			.after = json_member(object, "After", &raw) ? mem_copy(raw.p, raw.n) : NULL,
			.done = json_member(object, "Done", &raw) && bytes_is(raw, "true"),
		};
	}
	return l.whole;
}

static bool read_phase(struct sync_state *s, struct bytes text)
{
	for (s->phase = SYNC_COPY; !json_member_is(text, "Phase", sync_phase_names[s->phase]); s->phase++)
		if (s->phase == SYNC_CUT_OVER)
			return false;
	return true;
}

/* 72cd8ac3 does not watch the target, and writes no JournalStart. */
static bool was_watching(const struct sync_state *s, struct bytes text)
{
	for (size_t i = 0; i < s->tables_n; i++)
		if (s->tables[i].stream[SYNC_TARGET].view == NULL)
			return false;
	return json_member(text, "JournalStart", &text);
}

const char *sync_state_read(struct sync_state *s, struct bytes text)
{
	uint64_t version = 0, table = UINT64_MAX;
	bool of_target = false;
	const struct json_field fields[] = {
		{ "SyncVersion", .number = &version },
		{ "CutOvers", .number = &s->cut_overs },
		{ "Ended", .number = &s->ended_ms },
		{ "Owner", .number = &s->owner },
		{ "Released", .number = &s->released },
		{ "Parallel", .number = &s->limits.parallel },
		{ "Readers", .number = &s->limits.readers },
		{ "EnablingMs", .number = &s->timing.enabling_ms },
		{ "Gap", .flag = &s->gap },
		{ "Disabling", .flag = &s->disabling },
		{ "JournalStart", .number = &s->journal.start },
		{ "JournalBytes", .number = &s->journal.bytes },
		{ "JournalKeys", .number = &s->journal.keys },
		{ "JournalIncomplete", .flag = &s->journal.incomplete },
		{ "ScanTable", .number = &table },
		{ "ScanOfTarget", .flag = &of_target },
	};
	bool ok = json_fields_parse(text, fields, ARRAY_LEN(fields));

	if (version == 0)
		return "it is not a state file of ddb sync";
	if (version != SYNC_STATE_VERSION)
		return "its format is that of a newer ddb";
	if (!ok || !read_phase(s, text) || !read_server(s, SYNC_SOURCE, text, "Source") ||
	    !read_server(s, SYNC_TARGET, text, "Target") || !read_tables(s, text) || !read_segments(&s->scan, text) ||
	    table > s->tables_n || (of_target && s->phase != SYNC_VERIFY))
		return DAMAGED;
	if (s->journal.start > s->journal.bytes || s->limits.parallel > SYNC_PARALLEL_MAX ||
	    s->limits.readers > SYNC_READERS_MAX)
		return DAMAGED;
	s->journal.incomplete |= sync_state_is_watching(s) && !was_watching(s, text);
	s->scan.table = (size_t)table;
	s->scan.side = of_target ? SYNC_TARGET : SYNC_SOURCE;
	return NULL;
}
