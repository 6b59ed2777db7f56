/* common/join/join_token.c: the text of tokens, and the proofs of both sides. */
#include "join/join_token.h"

#include "check.h"

/* Tokens that were printed by any version must keep their meaning. */
#define TOKEN \
	"ddb1-000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f" \
	"31302e37372e302e313a373030302c622e6578616d706c653a37313030e5d038cf"
#define TOKEN_ID "dc2a37d80923"

static struct bytes verifier_of(const struct join_token *t)
{
	return (struct bytes){ t->verifier, sizeof t->verifier };
}

TEST(a_token_reads_as_it_was_printed)
{
	uint8_t secret[JOIN_TOKEN_SECRET_BYTES];
	struct buf text = { 0 };
	struct join_token t;

	CHECK(join_token_parse(BYTES_LIT(" " TOKEN "\r\n"), &t) == NULL);
	CHECK(t.pinned && t.pin[15] == 15 && t.addrs.n == 2 && t.addrs.v[1].port == 7100);
	CHECK_STR(t.addrs.v[0].host, "10.77.0.1");
	CHECK_STR(t.id, TOKEN_ID);
	for (size_t i = 0; i < sizeof secret; i++)
		secret[i] = (uint8_t)(16 + i);
	join_token_print(t.pin, secret, &t.addrs, &text);
	CHECK(bytes_is(buf_view(&text), TOKEN));
	buf_fini(&text);
}

TEST(every_cut_and_every_wrong_digit_is_noticed)
{
	char text[] = TOKEN;
	struct join_token t;

	for (size_t i = 0; i < strlen(TOKEN); i++) {
		CHECK(join_token_parse((struct bytes){ (const uint8_t *)text, i }, &t) != NULL);
		text[i] = TOKEN[i] == '0' ? '1' : '0';
		CHECK(join_token_parse(bytes_str(text), &t) != NULL);
		text[i] = TOKEN[i];
	}
}

TEST(a_shared_secret_is_long_and_ignores_its_line_end)
{
	struct join_token a, b;

	CHECK(join_token_parse_shared(BYTES_LIT("0123456789012345678901234567890\n"), &a) != NULL);
	CHECK(join_token_parse_shared(BYTES_LIT(TOKEN), &a) != NULL);
	CHECK(join_token_parse_shared(BYTES_LIT("01234567890123456789012345678901"), &a) == NULL);
	CHECK(join_token_parse_shared(BYTES_LIT("01234567890123456789012345678901\r\n"), &b) == NULL);
	CHECK(!a.pinned && a.addrs.n == 0);
	CHECK_STR(a.id, b.id);
}

TEST(a_binary_shared_secret_keeps_a_vertical_tab_or_form_feed_at_its_ends)
{
	struct join_token a, b;

	CHECK(join_token_parse_shared(BYTES_LIT("\v012345678901234567890123456789\f"), &a) == NULL);
	CHECK(join_token_parse_shared(BYTES_LIT("\f012345678901234567890123456789\v"), &b) == NULL);
	CHECK(strcmp(a.id, b.id) != 0);
}

TEST(a_proof_holds_only_for_its_token_and_its_connection)
{
	const struct join_token_ends ends = { { 1 }, { 2 } }, others[] = { { { 3 }, { 2 } }, { { 1 }, { 3 } }, { { 2 }, { 1 } } };
	uint8_t signed_[JOIN_TOKEN_SIGNATURE_BYTES], proved[JOIN_TOKEN_PROOF_BYTES];
	const struct bytes signature = { signed_, sizeof signed_ }, proof = { proved, sizeof proved };
	struct join_token t, other;

	CHECK(join_token_parse(BYTES_LIT(TOKEN), &t) == NULL);
	CHECK(join_token_parse_shared(BYTES_LIT("01234567890123456789012345678901"), &other) == NULL);
	join_token_sign(&t, &ends, signed_);
	join_token_prove(verifier_of(&t), &ends, proved);
	CHECK(join_token_is_signed(verifier_of(&t), &ends, signature) && join_token_is_proven(&t, &ends, proof));
	CHECK(!join_token_is_signed(verifier_of(&other), &ends, signature) && !join_token_is_proven(&other, &ends, proof));
	CHECK(!join_token_is_signed(verifier_of(&t), &ends, BYTES_NONE) && !join_token_is_proven(&t, &ends, BYTES_NONE));
	CHECK(!join_token_is_signed(BYTES_LIT("short"), &ends, signature));
	for (size_t i = 0; i < sizeof others / sizeof *others; i++)
		CHECK(!join_token_is_signed(verifier_of(&t), &others[i], signature) && !join_token_is_proven(&t, &others[i], proof));
}

CHECK_MAIN(X(a_token_reads_as_it_was_printed) X(every_cut_and_every_wrong_digit_is_noticed)
           X(a_shared_secret_is_long_and_ignores_its_line_end) X(a_proof_holds_only_for_its_token_and_its_connection)
           X(a_binary_shared_secret_keeps_a_vertical_tab_or_form_feed_at_its_ends))
