#include "sync_state.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "follow/positions.h"
#include "json/json_fields.h"
#include "json/json_list.h"
#include "json/json_member.h"

#define DAMAGED "it is damaged"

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
	struct shards none = { .consumer = &consumer, .reads_past_goal = true };

	MEM_PUSH(s->tables, s->tables_n,
	         (struct sync_table){ .name = { mem_copy(source.p, source.n), mem_copy(target.p, target.n) },
	                              .shards = none,
	                              .back = none });
	return &s->tables[s->tables_n - 1];
}

void sync_table_note_size(struct sync_table *t, size_t item_bytes)
{
	uint64_t known = t->item_bytes_max;

	while (known < item_bytes && !atomic_compare_exchange_weak(&t->item_bytes_max, &known, item_bytes))
		;
}

bool sync_table_has_images(const struct sync_table *t)
{
	return strncmp(t->view, "NEW_", 4) == 0;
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
	}
	free(t->view);
	free(t->back_view);
	client_stream_listing_fini(&t->listing);
	shards_clear(&t->shards);
	shards_clear(&t->back);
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
		s->tables[i].compared = s->tables[i].refused = 0;
}

bool sync_state_is_scanning(const struct sync_state *s)
{
	return s->phase <= SYNC_VERIFY && s->scan.table < s->tables_n;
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

static void swap(char **v)
{
	char *source = v[SYNC_SOURCE];

	v[SYNC_SOURCE] = v[SYNC_TARGET];
	v[SYNC_TARGET] = source;
}

void sync_state_swap_sides(struct sync_state *s)
{
	struct sync_server source = s->server[SYNC_SOURCE];

	s->server[SYNC_SOURCE] = s->server[SYNC_TARGET];
	s->server[SYNC_TARGET] = source;
	for (size_t i = 0; i < s->tables_n; i++) {
		swap(s->tables[i].name);
		swap(s->tables[i].id);
	}
}

void sync_state_reverse(struct sync_state *s)
{
	sync_state_swap_sides(s);
	for (struct sync_table *t = s->tables; t < s->tables + s->tables_n; t++) {
		struct shards old = t->shards;

		t->shards = t->back;
		t->back = old;
		shards_clear(&t->back);
		client_stream_listing_fini(&t->listing);
		free(t->view);
		t->view = t->back_view;
		t->back_view = NULL;
		t->applied_ms = s->ended_ms;
		t->copied = t->changes = t->repaired = 0;
		t->read_milliunits = 0;
	}
	sync_state_begin(s, SYNC_FOLLOW);
}

/* --- writing */

static void put_server(struct json_write *w, const char *name, const struct sync_server *server)
{
	json_put_object(w, name);
	json_put_optional(w, "Home", server->home);
	json_put_optional(w, "Endpoint", server->endpoint);
	json_put_optional(w, "Region", server->region);
	json_put_optional(w, "Profile", server->profile);
	json_write_object_end(w);
}

static void put_table(struct json_write *w, const struct sync_table *t)
{
	json_write_object(w);
	json_put_str(w, "SourceName", t->name[SYNC_SOURCE]);
	json_put_str(w, "SourceId", t->id[SYNC_SOURCE]);
	json_put_str(w, "TargetName", t->name[SYNC_TARGET]);
	json_put_str(w, "TargetId", t->id[SYNC_TARGET]);
	json_put_u64(w, "Items", t->items);
	json_put_u64(w, "LargestItem", t->item_bytes_max);
	json_put_u64(w, "Copied", t->copied);
	json_put_u64(w, "Changes", t->changes);
	json_put_u64(w, "Compared", t->compared);
	json_put_u64(w, "Repaired", t->repaired);
	json_put_u64(w, "Refused", t->refused);
	json_put_u64(w, "ReadMilliunits", t->read_milliunits);
	json_put_u64(w, "Applied", t->applied_ms);
	json_put_str(w, "StreamViewType", t->view);
	positions_write(w, &t->shards, NULL);
	if (t->back_view != NULL) {
		json_put_object(w, "Back");
		json_put_str(w, "StreamViewType", t->back_view);
		positions_write(w, &t->back, NULL);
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
	put_server(&w, "Source", &s->server[SYNC_SOURCE]);
	put_server(&w, "Target", &s->server[SYNC_TARGET]);
	json_put_u64(&w, "CutOvers", s->cut_overs);
	json_put_u64(&w, "Ended", s->ended_ms);
	json_put_u64(&w, "Doubt", s->doubt_ms);
	json_put_bool(&w, "Stopped", s->stopped);
	json_put_bool(&w, "Gap", s->gap);
	json_put_bool(&w, "Disabling", s->disabling);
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

static bool read_server(struct sync_server *server, struct bytes text, const char *name)
{
	const struct json_field fields[] = {
		{ "Home", .text = &server->home },
		{ "Endpoint", .text = &server->endpoint },
		{ "Region", .text = &server->region },
		{ "Profile", .text = &server->profile },
	};
	struct bytes object;

	return json_member(text, name, &object) && json_fields_parse(object, fields, ARRAY_LEN(fields));
}

static bool read_counts(struct sync_table *t, struct bytes text)
{
	uint64_t milliunits = 0, item_bytes = 0;
	const struct json_field fields[] = {
		{ "SourceId", .text = &t->id[SYNC_SOURCE] },
		{ "TargetId", .text = &t->id[SYNC_TARGET] },
		{ "LargestItem", .number = &item_bytes },
		{ "StreamViewType", .text = &t->view },
		{ "Items", .number = &t->items },
		{ "Copied", .number = &t->copied },
		{ "Changes", .number = &t->changes },
		{ "Compared", .number = &t->compared },
		{ "Repaired", .number = &t->repaired },
		{ "Refused", .number = &t->refused },
		{ "ReadMilliunits", .number = &milliunits },
		{ "Applied", .number = &t->applied_ms },
	};
	bool ok = json_fields_parse(text, fields, ARRAY_LEN(fields));

	t->read_milliunits = milliunits;
	t->item_bytes_max = item_bytes;
	return ok && t->id[SYNC_SOURCE] != NULL && t->id[SYNC_TARGET] != NULL && t->view != NULL;
}

static bool read_back(const struct sync_state *s, struct sync_table *t, struct bytes text)
{
	if (!json_member(text, "Back", &text))
		return s->phase < SYNC_ENDED;
	t->back_view = json_member_text(text, "StreamViewType");
	return t->back_view != NULL && positions_read(&t->back, text);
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

		ok = t != NULL && read_counts(t, object) && positions_read(&t->shards, object) &&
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

const char *sync_state_read(struct sync_state *s, struct bytes text)
{
	uint64_t version = 0, table = UINT64_MAX;
	bool of_target = false;
	const struct json_field fields[] = {
		{ "SyncVersion", .number = &version },
		{ "CutOvers", .number = &s->cut_overs },
		{ "Ended", .number = &s->ended_ms },
		{ "Doubt", .number = &s->doubt_ms },
		{ "Stopped", .flag = &s->stopped },
		{ "Gap", .flag = &s->gap },
		{ "Disabling", .flag = &s->disabling },
		{ "JournalBytes", .number = &s->journal.bytes },
		{ "JournalKeys", .number = &s->journal.keys },
		{ "JournalIncomplete", .flag = &s->journal.incomplete },
		{ "ScanTable", .number = &table },
		{ "ScanOfTarget", .flag = &of_target },
	};
	bool ok = json_fields_parse(text, fields, ARRAY_LEN(fields));

	if (version == 0)
		return "it is no state file of ddb sync";
	if (version != SYNC_STATE_VERSION)
		return "its format is that of a newer ddb";
	if (!ok || !read_phase(s, text) || !read_server(&s->server[SYNC_SOURCE], text, "Source") ||
	    !read_server(&s->server[SYNC_TARGET], text, "Target") || !read_tables(s, text) ||
	    !read_segments(&s->scan, text) || table > s->tables_n || (of_target && s->phase != SYNC_VERIFY))
		return DAMAGED;
	s->scan.table = (size_t)table;
	s->scan.side = of_target ? SYNC_TARGET : SYNC_SOURCE;
	return NULL;
}
