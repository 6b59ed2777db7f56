/* sst_impl: what the readers of an SST share: sst.c, sst_walk.c and sst_salvage.c.  Private to them. */
#ifndef NODE_DISK_SST_SST_IMPL_H
#define NODE_DISK_SST_SST_IMPL_H

#include "disk/sst/sst.h"
#include "disk/sst/sst_index.h"
#include "disk/sst/sst_part.h"

struct sst_pages { /* of the filter, the sizes or the index */
	struct sst_index list;
	struct cache_item **cached; /* one for each page; NULL: it is not in the cache */
};

struct sst {
	struct cache_item *summary; /* NULL: it is not read yet, and the next four are not set */
	uint32_t lines;             /* of the filter */
	struct sst_pages filter, sizes, index;
	struct bytes locked;
	struct sst_context *context;
	struct fetch_file *file;
	uint64_t run;
	struct cache_owner owner;
	struct cipher *cipher; /* NULL: it is not encrypted, or its stamp is not read yet */
	bool altered;          /* sst_unpack has found a part so; the next sst_damaged reports that */
	const char *damage;
};

int sst_damaged(struct sst *t, const char *what);                     /* returns SST_DAMAGED or SST_REFUSED */
int sst_result(struct sst *t, enum fetch_result r, const char *what); /* 0, or an enum sst_trouble */
int sst_load(struct sst *t);                                          /* reads the summary if needed */
/* Takes the cipher from the stamp part that is stored at this offset.  0, SST_DAMAGED or SST_REFUSED. */
int sst_take_stamp(struct sst *t, const uint8_t *stored, uint64_t at);
/* As sst_part_open. */
struct cache_item *sst_unpack(struct sst *t, struct bytes stored, uint64_t at, enum sst_part_kind *kind);
/* The caller holds *item, into which *page points. */
int sst_index_page(struct sst *t, uint32_t number, struct cache_item **item, struct sst_index *page);

#endif
