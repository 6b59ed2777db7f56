/*
 * sync_state: the progress of a sync, and its form in the state file (cmd/ddb-sync/DESIGN, Files).
 * Times are wall times of this machine.
 * Does not: do I/O.
 */
#ifndef SYNC_CORE_SYNC_STATE_H
#define SYNC_CORE_SYNC_STATE_H

#include "follow/shards.h"
#include "remote/schema.h"

#define SYNC_STATE_VERSION 1
#define SYNC_STATE_BYTES_MAX ((size_t)64 << 20)
#define SYNC_TABLES_MAX 2500  /* DynamoDB's quota for an account */
#define SYNC_PARALLEL_MAX 64  /* of workers, and of the segments of a scan */
#define SYNC_READERS_MAX 1024 /* of the shards that are read at once */

enum sync_side { SYNC_SOURCE, SYNC_TARGET, SYNC_SIDES };

enum sync_phase {
	SYNC_COPY,
	SYNC_VERIFY,
	SYNC_FOLLOW,
	SYNC_ENDED,    /* this direction never resumes */
	SYNC_CUT_OVER, /* and the target has its tag */
};

struct sync_server { /* as the user named it; each may be NULL */
	char *home, *endpoint, *region, *profile;
};

#define SYNC_SERVER_ARG(server) sync_server_kind(&(server)), sync_server_name(&(server)) /* for "%s%s" */

struct sync_stream {
	char *view;           /* StreamViewType; NULL: no position is taken */
	struct shards shards; /* the queue of a shard is a uint64_t: its own applied_ms, or 0 */
	/* not stored */
	struct client_stream_listing listing; /* that is under way, if it has pages */
	uint64_t listing_due_ms;              /* of its next page, as clock_ms */
};

struct sync_table {
	char *name[SYNC_SIDES], *id[SYNC_SIDES];
	uint64_t items;              /* an estimate until the table is copied */
	_Atomic uint64_t item_bytes; /* a moving average of the JSON of the items that were seen */
	uint64_t copied, changes;
	uint64_t compared, repaired, refused; /* compared and refused: since the last verify began */
	uint64_t differing;                   /* keys of the journal that are known to be wrong at the target */
	_Atomic uint64_t read_milliunits;
	uint64_t applied_ms;                   /* the changes before this time seem to be applied; for the lag */
	struct sync_stream stream[SYNC_SIDES]; /* the target's shows others' writes, and later serves the way back */
	bool own_stream;                       /* sync has enabled the target's stream, so the cut-over replaces it */
	bool on_demand; /* sync has created the target without the source's provisioned capacity */
	char *obstacle; /* what would stop a cut-over at the target, or NULL */
	/* not stored */
	struct schema schema[SYNC_SIDES]; /* with time to live */
	bool global[SYNC_SIDES];          /* it is a global table */
	bool warned;                      /* of the writes of others */
	bool has_replaced;                /* this process has put items of the target into a file */
	uint64_t lease_end_ms;            /* as clock_ms; until then items may be written to the target */
	bool shows_owner;                 /* this process could read the target's tags (sync_owner.h) */
};

struct sync_limits {
	uint64_t read_units[SYNC_SIDES]; /* while that side is the source; 0: no limit */
	uint64_t parallel, readers;      /* 0: the default */
};

struct sync_timing {                  /* as measured, for the forecast; 0: not yet */
	uint64_t page_us[SYNC_SIDES]; /* of a small page of a stream */
	uint64_t enabling_ms;         /* of the target's streams */
};

struct sync_segment {
	char *after; /* ExclusiveStartKey, or NULL */
	bool done;
};

struct sync_scan { /* of the phases copy and verify */
	size_t table;
	enum sync_side side;
	struct sync_segment segments[SYNC_PARALLEL_MAX];
	size_t segments_n; /* 0: this table's side is not begun */
};

struct sync_state {
	enum sync_phase phase;
	struct sync_server server[SYNC_SIDES];
	struct sync_table *tables;
	size_t tables_n;
	struct sync_scan scan;
	struct sync_limits limits;
	struct sync_timing timing;
	uint64_t cut_overs; /* that have ended a direction */
	uint64_t ended_ms;  /* when the last of them did */
	uint64_t owner;     /* the first claim of this state on the targets (sync_owner.h); 0: none yet */
	uint64_t released;  /* the claim of the last process, if that has ended between two turns; else 0 */
	bool gap;           /* the last run has ended because changes are lost; only for --status */
	bool disabling;     /* a cut-over may have disabled the source's streams */
	struct {
		uint64_t start, bytes; /* the lines between these two offsets count */
		uint64_t keys;
		bool incomplete; /* the target is not watched, so only a full verify will do */
	} journal;
};

extern const char *const sync_side_names[SYNC_SIDES];
extern const char *const sync_phase_names[SYNC_CUT_OVER + 1];

void sync_state_fini(struct sync_state *s);
const char *sync_server_name(const struct sync_server *server); /* what says most about it; "" if nothing is named */
const char *sync_server_kind(const struct sync_server *server); /* to precede that, as "the profile "; or "" */
void sync_server_fini(struct sync_server *server);
/* The address of a table is stable once all are added. */
struct sync_table *sync_state_add(struct sync_state *s, struct bytes source, struct bytes target);

void sync_state_remove(struct sync_state *s, size_t i);                      /* such a state must not be saved */
void sync_table_note_size(struct sync_table *t, size_t item_bytes);          /* any thread may call it */
bool sync_table_has_images(const struct sync_table *t, enum sync_side side); /* that stream has new images */
void sync_table_forget_stream(struct sync_table *t, enum sync_side side);

void sync_state_write(const struct sync_state *s, struct buf *out);
/* Fill a zeroed s.  Returns NULL, or what is wrong with the text.  Call sync_state_fini in either case. */
const char *sync_state_read(struct sync_state *s, struct bytes text);

void sync_state_begin(struct sync_state *s, enum sync_phase phase); /* scans begin at the first table */
bool sync_state_is_scanning(const struct sync_state *s);            /* the phase has segments left to read */
bool sync_state_is_watching(const struct sync_state *s);            /* the targets' streams are read */
void sync_state_next_scan(struct sync_state *s);            /* if all segments are done, go on to the next scan */
uint64_t sync_state_applied_ms(const struct sync_state *s); /* the least of the tables' */
void sync_state_swap_sides(struct sync_state *s);           /* only servers, their figures, names and ids */
void sync_state_reverse(struct sync_state *s);              /* after a cut-over */

#endif
