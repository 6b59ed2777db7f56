/*
 * GetShardIterator and GetRecords between a client, memds and replicas that lag, lack old changes, or have split before the map shows it.
 * Covers cmd/ddb-router/op/stream/op_stream_iterator.c, op_stream_records.c, op_stream_record.c, op_stream_ask.c, op_stream_queue.c and
 * route_whole.c.
 */
#include "t/unit/ddb-router/api_fixture.h"

#include <inttypes.h>
#include <stdarg.h>

#include "check.h"
#include "cmd/ddb-router/op/stream/op_stream_queue.h"
#include "cmd/ddb-router/op/stream/op_stream_tail.h"

#define LABEL_MS 4798041600123u                  /* a shard that closed a day ago is gone, so this is in the next century */
#define BEGUN (LABEL_MS * (uint64_t)1000)
#define ARN "arn:aws:dynamodb:us-east-1:000000000000:table/tab/stream/2122-01-16T21:20:00.123"
#define SHARD "shardId-00004798041600123000-0000000a"
#define STREAM(more) "{\"Streams\":{\"L\":[{\"M\":{\"Label\":{\"N\":\"4798041600123\"},\"View\":{\"S\":\"NEW_AND_OLD_IMAGES\"}" more "}}]}"
#define SPLIT(time) ",\"Splits\":{\"L\":[{\"M\":{\"Group\":{\"N\":\"11\"},\"Parent\":{\"N\":\"10\"},\"Time\":{\"N\":\"" time "\"}}}]}"
#define TRIM ",\"ShardIteratorType\":\"TRIM_HORIZON\""
#define AFTER(sequence) ",\"ShardIteratorType\":\"AFTER_SEQUENCE_NUMBER\",\"SequenceNumber\":\"" sequence "\""
#define AT(sequence) ",\"ShardIteratorType\":\"AT_SEQUENCE_NUMBER\",\"SequenceNumber\":\"" sequence "\""
#define SEQUENCE(time) "100" time "00001"

static void begin(struct fixture *f, const char *definition)
{
	setup(f, 0);
	cluster.indexes = definition;
}

/* A node that was asked for changes answers with them.  partition: 0 none, 1 the whole range, 2 a part of it. */
static void page(struct sent *s, struct msg_changes_page m, int partition)
{
	struct buf out = { 0 }, part = { 0 };

	if (partition > 0)
		msg_put_partition(&part, &(struct msg_partition){ .group = 10, .high = partition == 2 ? BYTES_LIT("k") : BYTES_NONE }, MSG_VERSION);
	m.partition = buf_view(&part);
	msg_put_changes_page(&out, &m, MSG_VERSION);
	buf_fini(&part);
	sent_end(s, NET_ANSWERED, MSG_changes_page, &out);
}

static struct msg_changes asked(const struct sent *s)
{
	struct msg_changes m = { .group = 0 };

	CHECK(s != NULL && msg_get_changes(buf_view(&s->body), &m, MSG_VERSION));
	return m;
}

/* The value of a member that is a string, in the answer; until the next call. */
static const char *member(const struct http_req *req, const char *name)
{
	static char out[2100];
	char quoted[64];
	const char *at;

	snprintf(quoted, sizeof quoted, "\"%s\":\"", name);
	at = strstr(body_of(req), quoted);
	if (at == NULL)
		return "";
	at += strlen(quoted);
	snprintf(out, sizeof out, "%.*s", (int)strcspn(at, "\""), at);
	return out;
}

/* Ask for an iterator; more: type and position.  The leader's newest change is a minute behind the label, and replicas have all behind `oldest`. */
static void ask_iterator(struct fixture *f, struct http_req *req, const char *more, uint64_t oldest, const char *agent)
{
	char body[1024];

	snprintf(body, sizeof body, "{\"StreamArn\":\"" ARN "\",\"ShardId\":\"" SHARD "\"%s}", more);
	ask(f, req, "GetShardIterator", body);
	if (agent != NULL)                               /* the signature is checked, so a header may change */
		req->m.headers[0] = (struct httpmsg_header){ BYTES_LIT("user-agent"), bytes_str(agent) };
	while (memds_answers())
		;
	while (sent_find(MSG_changes) != NULL)
		page(sent_find(MSG_changes), (struct msg_changes_page){ .next_time = BEGUN + 60000000, .oldest_time = oldest }, 1);
}

/* The type of the error with which such a request is refused; "": it is not. */
static const char *refusal(struct fixture *f, const char *more, uint64_t oldest, const char *agent)
{
	struct http_req req;
	const char *type;

	ask_iterator(f, &req, more, oldest, agent);
	type = member(&req, "__type");
	CHECK_INT(req.status, type[0] != '\0' ? 400 : 200);
	done(&req);
	return type + strcspn(type, "#");
}

static const char *iterator(struct fixture *f, const char *more)
{
	static char out[2100];
	struct http_req req;

	ask_iterator(f, &req, more, 0, NULL);
	CHECK_INT(req.status, 200);
	snprintf(out, sizeof out, "%s", member(&req, "ShardIterator"));
	done(&req);
	return out;
}

/* Ask for records; the router has the table in its cache afterwards. */
static void records(struct fixture *f, struct http_req *req, const char *iterator)
{
	char body[2200];

	snprintf(body, sizeof body, "{\"ShardIterator\":\"%s\"}", iterator);
	ask(f, req, "GetRecords", body);
	while (memds_answers())
		;
}

static void put_change(struct buf *list, uint64_t time, uint16_t n, const char *old, const char *new)
{
	struct bytes o = old != NULL ? index_item(old) : BYTES_NONE, w = new != NULL ? index_item(new) : BYTES_NONE;
	uint8_t kind = old == NULL ? MSG_CHANGE_INSERT : new == NULL ? MSG_CHANGE_REMOVE : MSG_CHANGE_MODIFY;

	MSG_LIST_PUT(list, change, (&(struct msg_change){ .time = time, .n = n, .kind = kind, .expired = new == NULL, .old = o, .new = w }),
	             MSG_VERSION);
	free((void *)o.p);
	free((void *)w.p);
}

#define ONE "{\"pk\":{\"S\":\"a\"},\"v\":{\"N\":\"1\"}}"
#define TWO "{\"pk\":{\"S\":\"a\"},\"v\":{\"N\":\"2\"}}"

TEST(records_have_what_the_view_wants)
{
	struct buf list = { 0 };
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	records(&f, &req, iterator(&f, AFTER(SEQUENCE("4798041600200000"))));
	put_change(&list, BEGUN + 1000000, 1, NULL, ONE);
	put_change(&list, BEGUN + 2000000, 1, ONE, TWO);
	put_change(&list, BEGUN + 2000000, 2, TWO, NULL);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .changes = buf_view(&list), .next_time = BEGUN + 2000000, .next_n = 2 }, 1);
	CHECK_INT(req.status, 200);
	CHECK(strstr(body_of(&req), "\"eventName\":\"INSERT\",\"eventVersion\":\"1.1\",\"eventSource\":\"aws:dynamodb\",\"awsRegion\":\"us-east-1\","
	             "\"dynamodb\":{\"ApproximateCreationDateTime\":4798041601,\"Keys\":{\"pk\":{\"S\":\"a\"}},\"NewImage\":" ONE ","
	             "\"SequenceNumber\":\"" SEQUENCE("4798041601123000") "\",\"SizeBytes\":9,\"StreamViewType\":\"NEW_AND_OLD_IMAGES\"}}") != NULL);
	CHECK(strstr(body_of(&req), "\"NewImage\":" TWO ",\"OldImage\":" ONE) != NULL);
	CHECK(strstr(body_of(&req), "\"OldImage\":" TWO) != NULL);
	CHECK(strstr(body_of(&req), "\"userIdentity\":{\"Type\":\"Service\",\"PrincipalId\":\"dynamodb.amazonaws.com\"}}]") != NULL);
	CHECK(member(&req, "NextShardIterator")[0] != '\0');
	buf_fini(&list);
	done(&req);
	teardown(&f);
}

/* A replica that was healed lacks old changes.  Only when all say so are they gone. */
TEST(the_replica_that_goes_back_furthest_counts)
{
	struct buf list = { 0 };
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	records(&f, &req, iterator(&f, TRIM));
	CHECK_INT(asked(sent_find(MSG_changes)).after_time, 0);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .next_time = BEGUN + 900, .oldest_time = BEGUN + 800 }, 1);
	put_change(&list, BEGUN + 500, 1, NULL, ONE);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .changes = buf_view(&list), .next_time = BEGUN + 500, .next_n = 1,
	                                                        .oldest_time = BEGUN }, 1);
	CHECK_INT(req.answers, 0);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .next_time = BEGUN + 900, .oldest_time = BEGUN + 700 }, 1);
	CHECK_INT(req.status, 200);
	CHECK(strstr(body_of(&req), "\"eventName\":\"INSERT\"") != NULL);
	buf_fini(&list);
	done(&req);
	teardown(&f);
}

TEST(changes_that_no_replica_has_are_trimmed)
{
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	records(&f, &req, iterator(&f, AFTER(SEQUENCE("4798041600200000"))));
	for (unsigned i = 0; i < NODES; i++)
		page(sent_find(MSG_changes), (struct msg_changes_page){ .next_time = BEGUN + 9000000, .oldest_time = BEGUN + 8000000 }, 1);
	CHECK_INT(req.status, 400);
	CHECK_STR(body_of(&req), "{\"__type\":\"com.amazonaws.dynamodb.streams.v20120810#TrimmedDataAccessException\","
	                         "\"message\":\"The data you are trying to access has been trimmed\"}");
	done(&req);
	teardown(&f);
}

/* Replicas are asked for a small part at a time; the client gets them as one page. */
TEST(a_page_is_made_of_parts)
{
	struct op_stream_iterator i;
	struct buf list = { 0 };
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	records(&f, &req, iterator(&f, AFTER(SEQUENCE("4798041600200000"))));
	CHECK_INT(asked(sent_find(MSG_changes)).limit, 1000);
	put_change(&list, BEGUN + 1000000, 1, NULL, ONE);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .changes = buf_view(&list), .next_time = BEGUN + 1000000, .next_n = 1, .more = 1 }, 1);
	CHECK_INT(req.answers, 0);
	CHECK_INT(asked(sent_find(MSG_changes)).after_time, BEGUN + 1000000);
	CHECK_INT(asked(sent_find(MSG_changes)).after_n, 1);
	CHECK_INT(asked(sent_find(MSG_changes)).limit, 999);
	buf_clear(&list);
	put_change(&list, BEGUN + 2000000, 1, ONE, NULL);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .changes = buf_view(&list), .next_time = BEGUN + 2000000, .next_n = 1 }, 1);
	CHECK_INT(req.status, 200);
	CHECK(strstr(body_of(&req), "\"eventName\":\"INSERT\"") < strstr(body_of(&req), "},{\"eventID\""));
	CHECK(strstr(body_of(&req), "\"eventName\":\"REMOVE\"") != NULL);
	CHECK(op_stream_iterator_read(bytes_str(member(&req, "NextShardIterator")), &i));
	CHECK(i.at.time == BEGUN + 2000000 && i.at.n == 1);
	buf_fini(&list);
	done(&req);
	teardown(&f);
}

/* Two readers at the end of a shard: the second gets what the first has read, and replicas tell it only what is behind that. */
TEST(readers_at_the_end_share_what_one_has_read)
{
	struct op_stream_iterator i;
	struct buf list = { 0 };
	char from[2100], first[2100];
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	f.r.tails = op_stream_tails_new();
	snprintf(from, sizeof from, "%s", iterator(&f, AFTER(SEQUENCE("4798041600200000"))));
	records(&f, &req, from);
	put_change(&list, BEGUN + 1000000, 1, NULL, ONE);
	put_change(&list, BEGUN + 2000000, 1, ONE, TWO);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .changes = buf_view(&list), .next_time = BEGUN + 3000000, .next_n = 1 }, 1);
	snprintf(first, sizeof first, "%.*s", (int)strcspn(body_of(&req), "]"), body_of(&req));
	done(&req);
	records(&f, &req, from);
	CHECK_INT(asked(sent_find(MSG_changes)).after_time, BEGUN + 3000000);
	CHECK_INT(asked(sent_find(MSG_changes)).limit, 998);
	buf_clear(&list);
	put_change(&list, BEGUN + 4000000, 1, TWO, NULL);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .changes = buf_view(&list), .next_time = BEGUN + 4000000, .next_n = 1 }, 1);
	CHECK(strncmp(body_of(&req), first, strlen(first)) == 0);
	CHECK(strstr(body_of(&req), "},{\"eventID\":\"00000000000a") != NULL && strstr(body_of(&req), "\"eventName\":\"REMOVE\"") != NULL);
	CHECK(op_stream_iterator_read(bytes_str(member(&req, "NextShardIterator")), &i));
	CHECK(i.at.time == BEGUN + 4000000 && i.at.n == 1);
	done(&req);
	op_stream_tails_free(f.r.tails);
	f.r.tails = NULL;
	buf_fini(&list);
	teardown(&f);
}

TEST(a_later_part_that_fails_takes_nothing_from_the_client)
{
	struct op_stream_iterator i;
	struct buf list = { 0 };
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	records(&f, &req, iterator(&f, AFTER(SEQUENCE("4798041600200000"))));
	put_change(&list, BEGUN + 1000000, 1, NULL, ONE);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .changes = buf_view(&list), .next_time = BEGUN + 1000000, .next_n = 1, .more = 1 }, 1);
	for (unsigned k = 0; k < NODES; k++)
		page(sent_find(MSG_changes), (struct msg_changes_page){ .next_time = BEGUN + 9000000, .oldest_time = BEGUN + 8000000 }, 1);
	CHECK_INT(req.status, 200);
	CHECK(strstr(body_of(&req), "\"eventName\":\"INSERT\"") != NULL);
	CHECK(op_stream_iterator_read(bytes_str(member(&req, "NextShardIterator")), &i));
	CHECK(i.at.time == BEGUN + 1000000 && i.at.n == 1);
	buf_fini(&list);
	done(&req);
	teardown(&f);
}

/* Another replica, which lags, must not lead a reader back. */
TEST(a_position_never_goes_back)
{
	struct op_stream_iterator i;
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	records(&f, &req, iterator(&f, AFTER(SEQUENCE("4798041600200000"))));
	page(sent_find(MSG_changes), (struct msg_changes_page){ .next_time = BEGUN + 5 }, 1);
	CHECK(op_stream_iterator_read(bytes_str(member(&req, "NextShardIterator")), &i));
	CHECK(i.at.time == 4798041600200000 && i.at.n == 1);
	done(&req);
	teardown(&f);
}

TEST(the_page_is_empty_at_once_if_every_replica_passes_the_read_on)
{
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	records(&f, &req, iterator(&f, AFTER(SEQUENCE("4798041600200000"))));
	for (unsigned i = 0; i < NODES; i++) {
		struct buf out = { 0 };

		CHECK_INT(req.status, 0);
		msg_put_changes_page(&out, &(struct msg_changes_page){ .result = RESULT_BEHIND, .slot = 5 },
				     MSG_VERSION);
		sent_end(sent_find(MSG_changes), NET_ANSWERED, MSG_changes_page, &out);
	}
	CHECK_INT(req.status, 200);
	CHECK(strstr(body_of(&req), "\"Records\":[]") != NULL && strstr(body_of(&req), "NextShardIterator") != NULL);
	done(&req);
	teardown(&f);
}

/* The group has split, and autoadmin's new map is not there yet: its later changes belong to the next shard. */
TEST(a_page_waits_until_the_map_has_the_split)
{
	char again[2100];
	struct buf list = { 0 };
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	records(&f, &req, iterator(&f, AFTER(SEQUENCE("4798041600200000"))));
	put_change(&list, BEGUN + 1000000, 1, NULL, ONE);
	put_change(&list, BEGUN + 3000000, 1, ONE, TWO);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .changes = buf_view(&list), .next_time = BEGUN + 3000000, .next_n = 1 }, 2);
	CHECK(strstr(body_of(&req), "\"Records\":[],") != NULL);
	snprintf(again, sizeof again, "%s", member(&req, "NextShardIterator"));
	done(&req);
	/* Now it is: the shard closed 2 s after the stream had begun. */
	cluster.indexes = STREAM("") SPLIT("4798041602123000") "}";
	cluster.table_version++;
	route_refresh(&f.r, route_cached(&f.r, BYTES_LIT("tab")), BYTES_NONE);
	memds_answers();
	records(&f, &req, again);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .changes = buf_view(&list), .next_time = BEGUN + 3000000, .next_n = 1 }, 2);
	CHECK(strstr(body_of(&req), "\"eventName\":\"INSERT\"") != NULL && strstr(body_of(&req), "MODIFY") == NULL);
	CHECK_STR(member(&req, "NextShardIterator"), "");
	buf_fini(&list);
	done(&req);
	teardown(&f);
}

TEST(an_ended_stream_is_read_to_its_end)
{
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM(",\"Ended\":{\"N\":\"4898041600123\"}") "}");
	records(&f, &req, iterator(&f, AFTER(SEQUENCE("4798041600200000"))));
	page(sent_find(MSG_changes), (struct msg_changes_page){ .next_time = BEGUN + 5, .ended = 1 }, 1);
	CHECK_STR(body_of(&req), "{\"Records\":[]}");
	done(&req);
	/* Behind the end there is nothing to ask for. */
	records(&f, &req, iterator(&f, ",\"ShardIteratorType\":\"LATEST\""));
	CHECK_STR(body_of(&req), "{\"Records\":[]}");
	done(&req);
	teardown(&f);
}

TEST(the_latest_position_is_the_leader_s)
{
	struct op_stream_iterator i;
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	ask(&f, &req, "GetShardIterator", "{\"StreamArn\":\"" ARN "\",\"ShardId\":\"" SHARD "\",\"ShardIteratorType\":\"LATEST\"}");
	while (memds_answers())
		;
	CHECK(asked(sent_find(MSG_changes)).after_time == UINT64_MAX && sent_find(MSG_changes)->peer == cluster.node[0]);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .next_time = BEGUN + 77, .next_n = 5 }, 1);
	CHECK(op_stream_iterator_read(bytes_str(member(&req, "ShardIterator")), &i) && i.at.time == BEGUN + 77 && i.at.n == 5);
	done(&req);
	teardown(&f);
}

TEST(old_iterators_expire)
{
	struct op_stream_iterator i = { .arn = BYTES_LIT(ARN), .after = BEGUN, .group = 10, .issued_ms = 1 };
	struct buf text = { 0 };
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	op_stream_iterator_put(&text, &i);
	buf_u8(&text, 0);
	records(&f, &req, (const char *)text.p);
	CHECK_STR(body_of(&req), "{\"__type\":\"com.amazonaws.dynamodb.streams.v20120810#ExpiredIteratorException\","
	                         "\"message\":\"Shard iterator has expired\"}");
	buf_fini(&text);
	done(&req);
	teardown(&f);
}

/* --- sequence numbers --------------------------------------------------------------------------------------------- */

#define TRIMMED "#TrimmedDataAccessException"
#define INVALID "#ValidationException"
#define FLINK "Apache Flink 1.20.0 (abc) DynamoDb Streams Connector V2, aws-sdk-java/2.26.19"

TEST(a_sequence_number_is_refused_if_changes_behind_it_are_trimmed)
{
	uint64_t last_trimmed = 4798041605000000;
	struct fixture f;

	begin(&f, STREAM("") "}");
	CHECK_STR(refusal(&f, AFTER(SEQUENCE("4798041604999999")), last_trimmed, NULL), TRIMMED);
	CHECK_STR(refusal(&f, AT(SEQUENCE("4798041605000000")), last_trimmed, NULL), TRIMMED);
	CHECK_STR(refusal(&f, AT(SEQUENCE("4798041605000001")), last_trimmed, NULL), "");
	/* Who has read the last change of a quiet shard has lost nothing. */
	CHECK_STR(refusal(&f, AFTER(SEQUENCE("4798041605000000")), last_trimmed, NULL), "");
	CHECK_STR(refusal(&f, AT("100479804160012300000000"), last_trimmed, NULL), "");      /* the shard's StartingSequenceNumber */
	teardown(&f);
}

TEST(flink_hears_of_trimmed_changes_from_get_records)
{
	struct fixture f;

	begin(&f, STREAM("") "}");
	CHECK_STR(refusal(&f, AFTER(SEQUENCE("4798041601000000")), BEGUN + 8000000, FLINK), "");
	/* Its older connector reads through KCL's adapter. */
	CHECK_STR(refusal(&f, AFTER(SEQUENCE("4798041601000000")), BEGUN + 8000000, "Apache Flink 1.15.4 (abc) Kinesis Connector"), TRIMMED);
	teardown(&f);
}

TEST(a_sequence_number_beyond_the_shard_is_refused)
{
	struct fixture f;

	begin(&f, STREAM("") "}");
	CHECK_STR(refusal(&f, AFTER(SEQUENCE("4798041660123000")), 0, NULL), "");
	CHECK_STR(refusal(&f, AFTER(SEQUENCE("4798041660123001")), 0, NULL), INVALID);
	cluster.indexes = STREAM("") SPLIT("4798041602123000") "}";
	cluster.table_version++;
	CHECK_STR(refusal(&f, AFTER("100479804160212300065535"), BEGUN + 8000000, NULL), "");        /* its EndingSequenceNumber */
	CHECK_STR(refusal(&f, AFTER(SEQUENCE("4798041602123001")), 0, NULL), INVALID);
	teardown(&f);
}

/* --- iterators of earlier versions -------------------------------------------------------------------------------- */

/* Asks for records with an iterator that has no checksum. */
static void records_unchecked(struct fixture *f, struct http_req *req, uint64_t after, uint64_t group)
{
	struct op_stream_iterator i = { .arn = BYTES_LIT(ARN), .after = after, .group = group, .issued_ms = clock_wall_us() / 1000 };
	size_t checksum = strlen(ARN "|1|") + 2 * (26 + 5);      /* the upper 20 bits of a little-endian number */
	struct buf text = { 0 };

	op_stream_iterator_put(&text, &i);
	text.p[checksum] = '0';
	memset(text.p + checksum + 2, '0', 4);
	buf_u8(&text, 0);
	records(f, req, (const char *)text.p);
	buf_fini(&text);
}

TEST(an_iterator_without_a_checksum_must_name_a_shard_of_its_stream)
{
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	records_unchecked(&f, &req, BEGUN, 10);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .next_time = BEGUN + 5 }, 1);
	CHECK_INT(req.status, 200);
	done(&req);
	records_unchecked(&f, &req, BEGUN, 11);
	CHECK_STR(member(&req, "message"), "Invalid ShardIterator");
	done(&req);
	records_unchecked(&f, &req, BEGUN + 1, 10);
	CHECK_STR(member(&req, "message"), "Invalid ShardIterator");
	done(&req);
	teardown(&f);
}

/* --- --any-key ---------------------------------------------------------------------------------------------------- */

static bool a_replica_is_asked(void)
{
	while (memds_answers())
		;
	return sent_find(MSG_changes) != NULL;
}

/* The leader has chosen a write at BEGUN + 3 s. */
static void records_of_any_key(struct fixture *f, struct http_req *req)
{
	const char *from = iterator(f, AFTER(SEQUENCE("4798041600200000")));

	f->r.origin_check.any_key = true;
	records(f, req, from);
	CHECK(asked(sent_find(MSG_changes)).after_time == UINT64_MAX);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .next_time = BEGUN + 3000000 }, 1);
	CHECK(sent_find(MSG_changes)->peer == cluster.node[0]);
}

TEST(with_any_key_a_page_waits_for_the_leader_s_store)
{
	struct buf list = { 0 };
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	records_of_any_key(&f, &req);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .next_time = BEGUN + 2000000 }, 1);
	CHECK_INT(req.answers, 0);
	CHECK(run_until(&f, a_replica_is_asked));
	put_change(&list, BEGUN + 3000000, 1, NULL, ONE);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .changes = buf_view(&list), .next_time = BEGUN + 3000000, .next_n = 1 }, 1);
	CHECK(strstr(body_of(&req), "\"eventName\":\"INSERT\"") != NULL);
	buf_fini(&list);
	done(&req);
	teardown(&f);
}

TEST(with_any_key_a_page_waits_for_the_map_to_have_a_split)
{
	struct buf list = { 0 };
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	records_of_any_key(&f, &req);
	put_change(&list, BEGUN + 1000000, 1, NULL, ONE);
	page(sent_find(MSG_changes), (struct msg_changes_page){ .changes = buf_view(&list), .next_time = BEGUN + 3000000 }, 2);
	CHECK_INT(req.answers, 0);
	cluster.indexes = STREAM("") SPLIT("4798041602123000") "}";
	cluster.table_version++;
	CHECK(run_until(&f, a_replica_is_asked));
	page(sent_find(MSG_changes), (struct msg_changes_page){ .changes = buf_view(&list), .next_time = BEGUN + 3000000 }, 2);
	CHECK(strstr(body_of(&req), "\"eventName\":\"INSERT\"") != NULL);
	CHECK_STR(member(&req, "NextShardIterator"), "");
	buf_fini(&list);
	done(&req);
	teardown(&f);
}

/* --- limits ------------------------------------------------------------------------------------------------------- */

TEST(a_page_ends_before_the_record_that_would_exceed_a_megabyte)
{
	char *item = mem_fmt("{\"pk\":{\"S\":\"a\"},\"v\":{\"S\":\"%0300000d\"}}", 0);
	struct op_stream_iterator i;
	struct http_req req;
	struct fixture f;

	begin(&f, STREAM("") "}");
	records(&f, &req, iterator(&f, AFTER(SEQUENCE("4798041600200000"))));
	for (uint64_t time = BEGUN + 1000000; sent_find(MSG_changes) != NULL; time++) {
		struct buf list = { 0 };

		put_change(&list, time, 1, NULL, item);
		page(sent_find(MSG_changes), (struct msg_changes_page){ .changes = buf_view(&list), .next_time = time, .next_n = 1, .more = 1 }, 1);
		buf_fini(&list);
	}
	CHECK_INT(req.body.n / 300000, 3);
	CHECK(op_stream_iterator_read(bytes_str(member(&req, "NextShardIterator")), &i) && i.at.time == BEGUN + 1000002 && i.at.n == 1);
	free(item);
	done(&req);
	teardown(&f);
}

static void end_with_queue(struct fixture *f)
{
	uv_run(&f->loop, UV_RUN_DEFAULT);                /* the queue's last look */
	op_stream_queue_free(f->r.readers);
	teardown(f);
}

TEST(readers_take_turns_and_those_beyond_the_queue_are_refused)
{
	size_t n = OP_STREAM_QUEUE_PERMITS_MAX + OP_STREAM_QUEUE_WAITING_MAX;
	struct http_req *req = mem_new((n + 1) * sizeof *req);
	struct http_budget http = { .answers_max = HTTP_BUDGET_ANSWERS_DEFAULT };
	struct fixture f;
	const char *from;

	begin(&f, STREAM("") "}");
	from = iterator(&f, AFTER(SEQUENCE("4798041600200000")));
	f.r.readers = op_stream_queue_new(&f.loop, &http);
	for (size_t i = 0; i <= n; i++)
		records(&f, &req[i], from);
	CHECK_INT(cluster.n, OP_STREAM_QUEUE_PERMITS_MAX);
	CHECK(strstr(body_of(&req[n]), "#LimitExceededException") != NULL);
	for (size_t i = 0; i < n && run_until(&f, a_replica_is_asked); i++) {
		CHECK(cluster.n <= OP_STREAM_QUEUE_PERMITS_MAX);
		page(sent_find(MSG_changes), (struct msg_changes_page){ .next_time = BEGUN + 5 }, 1);
		CHECK_INT(req[i].status, 200);
	}
	for (size_t i = 0; i <= n; i++)
		done(&req[i]);
	free(req);
	end_with_queue(&f);
}

TEST(readers_wait_while_clients_leave_too_much_unread)
{
	struct http_budget http = { .answers_max = 8000, .unsent = 1000 * HTTP_BUDGET_BATCHES };
	struct http_req req;
	struct fixture f;
	const char *from;

	begin(&f, STREAM("") "}");
	from = iterator(&f, AFTER(SEQUENCE("4798041600200000")));
	f.r.readers = op_stream_queue_new(&f.loop, &http);
	records(&f, &req, from);
	uv_run(&f.loop, UV_RUN_ONCE);
	CHECK(cluster.n == 0 && req.answers == 0);
	http.unsent--;
	CHECK(run_until(&f, a_replica_is_asked));
	page(sent_find(MSG_changes), (struct msg_changes_page){ .next_time = BEGUN + 5 }, 1);
	CHECK_INT(req.status, 200);
	done(&req);
	end_with_queue(&f);
}

CHECK_MAIN(X(a_sequence_number_is_refused_if_changes_behind_it_are_trimmed) X(flink_hears_of_trimmed_changes_from_get_records)
           X(a_sequence_number_beyond_the_shard_is_refused) X(an_iterator_without_a_checksum_must_name_a_shard_of_its_stream)
           X(with_any_key_a_page_waits_for_the_leader_s_store) X(with_any_key_a_page_waits_for_the_map_to_have_a_split)
           X(a_page_ends_before_the_record_that_would_exceed_a_megabyte) X(readers_take_turns_and_those_beyond_the_queue_are_refused)
           X(readers_wait_while_clients_leave_too_much_unread)
           X(records_have_what_the_view_wants) X(the_replica_that_goes_back_furthest_counts) X(changes_that_no_replica_has_are_trimmed)
           X(a_page_is_made_of_parts) X(readers_at_the_end_share_what_one_has_read)
           X(a_later_part_that_fails_takes_nothing_from_the_client)
           X(a_position_never_goes_back)
	X(the_page_is_empty_at_once_if_every_replica_passes_the_read_on)
	X(a_page_waits_until_the_map_has_the_split) X(an_ended_stream_is_read_to_its_end)
           X(the_latest_position_is_the_leader_s) X(old_iterators_expire))
