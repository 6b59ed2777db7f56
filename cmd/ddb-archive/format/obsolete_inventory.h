/* OBSOLETE: for callers that do not use rows yet.  Do not add any. */
struct inventory_times {
	uint64_t last, first_time, last_time, number;
	struct segment of;
};

int inventory_tables(struct archive *a, uint64_t **table, size_t *n);
int inventory_times(struct archive *a, struct inventory *i);
int inventory_segment_times(struct archive *a, const struct inventory *i, const struct inventory_group *g,
                            size_t segment, struct inventory_times *out);
int inventory_segment_after(struct archive *a, const struct inventory *i, const struct inventory_group *g, size_t begin,
                            uint64_t time, size_t *out);
size_t inventory_segment_at(const struct inventory_group *g, uint64_t slot);
char *inventory_part_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t slot, uint64_t number);
char *inventory_end_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t slot);
bool inventory_has_bytes(const struct inventory_snapshot *s, uint64_t noted);
