/*
 * op_query_page: one page of a Query or a Scan, collected from the partitions that cover a key range.
 * One partition is asked at a time, in the order of the page; a partition that holds nothing, or nothing more, is
 * followed by the next one until the page has its Limit, API_PAGE_BYTES_MAX or the range's end.
 * Source: API reference of Query and Scan.
 * Does not: know conditions or segments, read ahead.
 */
#ifndef ROUTER_OP_ITEM_OP_QUERY_PAGE_H
#define ROUTER_OP_ITEM_OP_QUERY_PAGE_H

#include "api/api_req.h"

#define OP_QUERY_VECTOR_INDEX " operation not supported on this index type" /* after Query or Scan */
#define OP_QUERY_INVALID_START "The provided starting key is invalid"

struct op_query_page {
	struct api_req *q;
	const struct index *index;    /* the index of q->table that is read; NULL: the table itself */
	const struct key_schema *key; /* of that index or table */
	struct buf low, high;         /* low <= key < high; high empty: to the end */
	struct buf start;             /* key of ExclusiveStartKey, within low..high; empty: none */
	size_t queried_n;             /* so many bytes of low are the partition key of a query */
	bool reverse;
	bool one_row; /* the range is one key */

	/* private */
	bool count_only, consistent;
	bool fetch;               /* fetch the items that a local index's rows refer to */
	struct route_table *rows; /* held: the hidden table of a global index; NULL: the rows are in q->table */
	bool refresh_due;         /* memds has not been asked about `rows` yet */
	void (*next)(struct op_query_page *p); /* called when `rows` is found */
	uint32_t limit;                        /* 0: none */
	uint32_t count, scanned;
	uint64_t read_bytes, fetched_units;
	uint64_t part_bytes, part_half_units; /* of the partition asked last */
	uint64_t half_units;                  /* of those before it */
	struct buf items;                     /* of the partitions before the last one asked */
	struct buf last_key;                  /* of the last row read; empty: none yet */
	struct buf edge;                      /* end, in the page's direction, of the partition asked last */
};

/* Check Select against the projection and IndexName.  False after refusing. */
bool op_query_page_select(struct api_req *q);

/* Make the page of q, for the caller to fill in.  It becomes q->own. */
struct op_query_page *op_query_page_new(struct api_req *q, const struct index *x);

/*
 * Encode ExclusiveStartKey, if given, into p->start.  For an index it has the key attributes of the index and of the
 * table.  If it is invalid: false, with DynamoDB's message appended to why.
 */
bool op_query_page_start(struct op_query_page *p, struct buf *why);

/* True if no key can follow this one in the range, in the page's direction.  False for an empty key. */
bool op_query_page_over(const struct op_query_page *p, struct bytes key);

/* Collect the page and answer the request. */
void op_query_page_run(struct op_query_page *p);

#endif
