/* Records and pages for the tests of everything that holds users, roles and keys. */
#ifndef T_ACCESS_FIXTURE_H
#define T_ACCESS_FIXTURE_H

#include <stdlib.h>

#include "access/access_seal.h"
#include "access/access_set.h"
#include "base/mem.h"
#include "check.h"

#define ALLOW_ALL "{\"Statement\":{\"Effect\":\"Allow\",\"Action\":\"dynamodb:*\",\"Resource\":\"*\"}}"
#define TRUST_ALL "{\"Statement\":{\"Effect\":\"Allow\",\"Action\":\"sts:AssumeRole\",\"Principal\":{\"AWS\":\"000000000000\"}}}"
#define UNKNOWN_OPERATOR "{\"Statement\":{\"Effect\":\"Deny\",\"Action\":\"*\",\"Resource\":\"*\",\"Condition\":{\"Later\":{\"a:b\":\"c\"}}}}"
#define SECRET "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"

static const struct access_seal fixture_seal = { "0123456789abcdef0123456789abcde" }, other_seal = { "another" };

/* The items below live until the test ends. */
static inline struct bytes item_of_record(const struct access_record *r)
{
	static struct buf *kept;
	static size_t n;
	char why[ACCESS_WHY_MAX] = "";

	kept = mem_resize(kept, ++n * sizeof *kept);
	kept[n - 1] = (struct buf){ 0 };
	CHECK(access_record_encode(r, &kept[n - 1], why));
	CHECK_STR(why, "");
	buf_fit(&kept[n - 1]);
	return buf_view(&kept[n - 1]);
}

static inline struct access_record user_record(const char *name, const char *policy)
{
	return (struct access_record){ .kind = ACCESS_USER,
		                       .name = bytes_str(name),
		                       .created_ms = 1798041600000,
		                       .id = BYTES_LIT("AIDAAAAAAAAAAAAAAAAAA"),
		                       .tags = { { BYTES_LIT("team"), BYTES_LIT("blue") } },
		                       .ntags = 1,
		                       .policies = { { BYTES_LIT("default"), bytes_str(policy) } },
		                       .npolicies = 1 };
}

static inline struct bytes user_item(const char *name, const char *policy)
{
	struct access_record r = user_record(name, policy);

	return item_of_record(&r);
}

static inline struct bytes role_item(const char *name, const char *trust)
{
	struct access_record r = user_record(name, ALLOW_ALL);

	r.kind = ACCESS_ROLE;
	r.id = BYTES_LIT("AROAAAAAAAAAAAAAAAAAA");
	r.trust = bytes_str(trust);
	r.session_s = 7200;
	return item_of_record(&r);
}

static inline struct bytes key_item(const char *id, const char *user, uint64_t expires_ms)
{
	struct access_record r = { .kind = ACCESS_KEY, .name = bytes_str(id), .user = bytes_str(user), .expires_ms = expires_ms };
	struct buf sealed = { 0 };
	struct bytes item;

	access_seal_put_secret(&fixture_seal, r.name, BYTES_LIT(SECRET), &sealed);
	r.sealed = buf_view(&sealed);
	item = item_of_record(&r);
	buf_fini(&sealed);
	return item;
}

static inline struct bytes mode_item(const char *mode)
{
	return item_of_record(&(struct access_record){ .kind = ACCESS_SETTING, .name = BYTES_LIT(ACCESS_MODE), .value = bytes_str(mode) });
}

/* Give the set a page: p, with this note (or NULL) and these items, of which an empty one is the last. */
static inline void give_page(struct access_set *s, struct msg_access_page p, bool more, const struct msg_access_note *note, const struct bytes *items)
{
	struct buf notes = { 0 }, records = { 0 }, body = { 0 };

	if (note != NULL)
		msg_put_access_note(&notes, note, MSG_VERSION);
	for (; items->n > 0; items++)
		buf_lenbytes(&records, *items);
	p.notes = buf_view(&notes);
	p.records = buf_view(&records);
	msg_put_access_page(&body, &p, MSG_VERSION);
	CHECK(access_set_take(s, buf_view(&body), more));
	buf_fini(&notes);
	buf_fini(&records);
	buf_fini(&body);
}

#define ITEMS(...) ((const struct bytes[]){ __VA_ARGS__, BYTES_NONE })
#define NO_ITEMS (&BYTES_NONE)

#endif
