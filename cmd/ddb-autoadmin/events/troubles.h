/*
 * troubles: what is wrong in the cluster at present.  Other processes report some troubles (trouble.h); autoadmin sees
 * the rest.  The beginning and the end of a trouble are events.  While it lasts it is in the report, which makes
 * `ddb status` fail, and in the metrics.
 */
#ifndef AUTOADMIN_TROUBLES_H
#define AUTOADMIN_TROUBLES_H

#include "env/autoadmin.h"

struct event;
struct json_write;

enum troubles_kind {
	TROUBLES_DISK,
	TROUBLES_ARCHIVE,
	TROUBLES_SCRUB,
	TROUBLES_QUORUM,
	TROUBLES_REGION,
	TROUBLES_REPLICAS,
	TROUBLES_ACCESS,
	TROUBLES_ROUTER,
	TROUBLES_STREAM,
	TROUBLES_LINK,
	TROUBLES_HISTORY,
	TROUBLES_SETTINGS,
	TROUBLES_BACKUP,
	TROUBLES_DAMAGE,
	TROUBLES_SIZE,
	TROUBLES_KINDS
};

struct troubles {
	struct autoadmin_trouble *list;
	/* The last event of each kind, if it began a trouble that nobody has reported to this autoadmin yet. */
	char *recalled[TROUBLES_KINDS];
	uint64_t recalled_until, expire_at;
};

/* Kind and source name a trouble.  It begins, or lasts for another TROUBLE_KEPT_MS; with an empty text it is over. */
void troubles_set(struct autoadmin *a, enum troubles_kind kind, struct bytes source, struct bytes text);
/* The same, but each cause from 0 to 31 gets an event of its own while the trouble lasts. */
void troubles_set_cause(struct autoadmin *a, enum troubles_kind kind, struct bytes source, struct bytes text,
                        unsigned cause);
void troubles_end_others(struct autoadmin *a, enum troubles_kind kind); /* those that were not set at this very time */
const char *troubles_text(const struct autoadmin *a, enum troubles_kind kind); /* of the oldest; NULL: there is none */
void troubles_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                      const struct msg_trouble *q);
/* An event from the catalogue, oldest first.  So a trouble begins once and ends once, whichever autoadmin is active. */
void troubles_recall(struct autoadmin *a, const struct event *e);
void troubles_tick(struct autoadmin *a);
/* The member "troubles" of the report, if there are any.  leaderless: partitions, as of now. */
void troubles_write(const struct autoadmin *a, size_t leaderless, struct json_write *w);
void troubles_metrics(const struct autoadmin *a, struct buf *out);
void troubles_clear(struct autoadmin *a);

#endif
