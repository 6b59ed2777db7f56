/* OBSOLETE: for callers that do not use rows yet.  Do not add any. */
#include <string.h>

static inline bool segment_is_merged(const struct segment *s)
{
	return s->row.object != NULL ? strstr(s->row.object, "/merged/") != NULL : s->row.key == NULL && s->last > 0;
}

static inline uint64_t segment_known_last(const struct segment *s)
{
	return segment_is_merged(s) && s->last > 0 ? s->last : s->first;
}

static inline bool segment_is_within(const struct segment *s, const struct segment *merged)
{
	return merged->first <= s->first && segment_known_last(s) <= merged->last;
}

struct segment_list {
	struct segment *v;
	size_t n;
	uint64_t more;
};

char *segment_name(const struct segment_log *l, const struct segment *s);
bool segment_parse(const char *name, uint64_t bytes, struct segment *out);
bool segment_has_head(const struct segment_log *l, const struct segment *s, struct bytes head);
struct bytes segment_sum(struct bytes raw, struct bytes head);
int segment_list_plain(const struct segment_log *l, uint64_t from, size_t most, struct segment_list *out);
int segment_list_merged(const struct segment_log *l, uint64_t from, struct segment_list *list);
int segment_reader_open(const struct segment_reader *r, struct bytes *head, struct buf *entries);
