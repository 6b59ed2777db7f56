/* Reads the text of a cluster file. */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/quantity.h"
#include "base/text.h"
#include "home/cluster_impl.h"
#include "os/endpoint.h"

#define WORDS_MAX 18

static bool get_number(struct bytes v, uint32_t *out)
{
	uint64_t n;
	bool ok = bytes_u64(v, UINT32_MAX, &n) && v.p[0] != '0';

	*out = (uint32_t)n;
	return ok;
}

static char *text_of(struct bytes v)
{
	return (char *)(uintptr_t)bytes_copy(v).p;
}

struct parse {
	struct cluster *c;
	struct bytes word[WORDS_MAX];
	size_t words;
	bool has_format, has_cluster;
};

/* Each of these parses the words of one line, and returns what is wrong with them, or NULL. */
static const char *parse_format(struct parse *p)
{
	uint32_t format;

	if (p->words != 2 || !get_number(p->word[1], &format))
		return "format takes one number";
	if (p->has_format)
		return "a second format";
	if (format > FORMAT_LEVEL_LAST)
		return "made by a newer version of ddb, whose format this one cannot read";
	p->has_format = true;
	p->c->level = format;
	return NULL;
}

static const char *parse_cluster(struct parse *p)
{
	if (p->has_cluster)
		return "a second cluster";
	if (p->words != 2 || !bytes_hex(p->word[1], p->c->id, sizeof p->c->id))
		return "cluster takes 32 hexadecimal digits";
	p->has_cluster = true;
	return NULL;
}

static const char *parse_account(struct parse *p)
{
	if (p->c->account != NULL)
		return "a second account";
	if (p->c->level < FORMAT_LEVEL_ACCESS)
		return "the line account needs format 7";
	p->c->account = text_of(p->words == 2 ? p->word[1] : BYTES_LIT(""));
	return cluster_is_account(p->c->account) ? NULL : "account takes an id of 12 digits";
}

static const char *parse_isolate(struct parse *p)
{
	if (p->c->isolated)
		return "a second isolate";
	if (p->c->level < FORMAT_LEVEL_NAMESPACES)
		return "the line isolate needs format 8";
	p->c->isolated = true;
	return p->words == 1 ? NULL : "isolate takes no further words";
}

static const char *parse_region(struct parse *p)
{
	const char *wrong = NULL;

	if (p->c->region != NULL)
		return "a second region";
	if (p->words != 2 || !cluster_impl_is_name(p->word[1]))
		return "region takes one name";
	p->c->region = text_of(p->word[1]);
	for (size_t i = 0; i < p->c->peers_n && wrong == NULL; i++)
		wrong = cluster_impl_check_not_own(bytes_str(p->c->peers[i].region), p->c->region);
	return wrong;
}

static const char *parse_node(struct parse *p)
{
	struct cluster_node node = { 0 };
	const struct bytes *w = p->word;

	if (p->words != 9 || !bytes_is(w[3], "zone") || !bytes_is(w[5], "addr") || !bytes_is(w[7], "incarnation"))
		return "expected node NUMBER NAME zone ZONE addr ADDR incarnation N";
	if (!get_number(w[1], &node.number) || !get_number(w[8], &node.incarnation))
		return "NUMBER and incarnation must be positive integers";
	if (!cluster_impl_is_name(w[2]) || !cluster_impl_is_name(w[4]))
		return "a name has 1 to 64 letters, digits and . - _";
	if (!cluster_impl_is_addr(w[6]))
		return "addr takes unix:PATH, tcp:HOST:PORT or tls:HOST:PORT";
	for (size_t i = 0; i < p->c->nodes_n; i++) {
		const struct cluster_node *other = &p->c->nodes[i];

		if (other->number == node.number || other->incarnation == node.incarnation ||
		    bytes_is(w[2], other->name))
			return "another node has this number, name or incarnation";
	}
	if (p->c->nodes_n == CLUSTER_NODES_MAX)
		return "too many nodes";
	node.name = text_of(w[2]);
	node.zone = text_of(w[4]);
	node.addr = text_of(w[6]);
	MEM_PUSH(p->c->nodes, p->c->nodes_n, node);
	return NULL;
}

static_assert(ENDPOINT_SIBLINGS_MAX == 128, "the refusal names the limit");

static const char *parse_host_numbers(struct parse *p, struct cluster_host *host)
{
	uint32_t routers = 0, memds = 0;

	for (size_t i = 6; i < p->words; i += 2) {
		uint32_t *n = bytes_is(p->word[i], "routers") ? &routers
		              : bytes_is(p->word[i], "memds") ? &memds
		                                              : NULL;

		if (n == NULL || *n != 0 || i + 1 == p->words)
			return "after its key, host takes routers N and memds N, once each";
		if (!get_number(p->word[i + 1], n) || *n > ENDPOINT_SIBLINGS_MAX)
			return "a host has 1 to 128 routers or memds";
		if (p->c->level < FORMAT_LEVEL_SIBLINGS)
			return "the numbers of a host's routers and memds need format 10";
	}
	host->routers = routers > 0 ? routers : 1;
	host->memds = memds > 0 ? memds : 1;
	return NULL;
}

static const char *parse_host(struct parse *p)
{
	const struct bytes *w = p->word;
	uint8_t key[CLUSTER_KEY_BYTES];
	char *name, *addr;
	const char *wrong;

	if (p->words < 6 || !bytes_is(w[2], "addr") || !bytes_is(w[4], "key") || !cluster_impl_is_name(w[1]) ||
	    memchr(w[3].p, '\0', w[3].n) != NULL)
		return "not of the form host NAME addr HOST key HEX";
	if (!bytes_hex(w[5], key, sizeof key))
		return "key takes 64 hexadecimal digits";
	name = text_of(w[1]);
	addr = text_of(w[3]);
	wrong = cluster_add_host(p->c, name, addr, key);
	free(name);
	free(addr);
	return wrong != NULL ? wrong : parse_host_numbers(p, &p->c->hosts[p->c->hosts_n - 1]);
}

static const char *parse_addr(struct parse *p, struct cluster_addrs *a)
{
	if (p->words != 2 || !cluster_impl_is_addr(p->word[1]))
		return "expected one address: unix:PATH, tcp:HOST:PORT or tls:HOST:PORT";
	if (a->n == CLUSTER_ADDRS_MAX)
		return "too many addresses";
	MEM_PUSH(a->v, a->n, text_of(p->word[1]));
	return NULL;
}

const char *cluster_parse_check_sse(const char *url, const char *sse, const char *kms_key)
{
	bool is_kms = sse != NULL && (strcmp(sse, "aws:kms") == 0 || strcmp(sse, "aws:kms:dsse") == 0);

	if (sse != NULL && !is_kms && strcmp(sse, "AES256") != 0)
		return "sse takes AES256, aws:kms or aws:kms:dsse";
	if (kms_key != NULL && !is_kms)
		return "sse-kms-key-id needs sse aws:kms or aws:kms:dsse";
	if (kms_key != NULL && kms_key[0] == '\0')
		return "sse-kms-key-id takes the id, alias or ARN of a key";
	if (sse != NULL && (url == NULL || !bytes_starts(bytes_str(url), BYTES_LIT("s3://"))))
		return "sse applies only to a bucket; `ddb-archive key` encrypts an archive in a directory";
	return NULL;
}

static const char *parse_archive(struct parse *p)
{
	struct cluster_archive *a = &p->c->archive;
	const struct {
		const char *name;
		char **value;
	} options[] = {
		{ "endpoint", &a->endpoint },
		{ "region", &a->region },
		{ "profile", &a->profile },
		{ "cacert", &a->cacert },
		{ "role", &a->role },
		{ "sse", &a->sse },
		{ "sse-kms-key-id", &a->sse_kms_key },
	};
	const struct bytes *w = p->word;

	if (a->url != NULL)
		return "a second archive";
	if (p->words < 2 || (!bytes_starts(w[1], BYTES_LIT("dir:")) && !bytes_starts(w[1], BYTES_LIT("s3://"))))
		return "archive takes dir:PATH or s3://BUCKET[/PREFIX]";
	a->url = text_of(w[1]);
	for (size_t i = 2; i < p->words; i++) {
		size_t k = 0;

		if (bytes_is(w[i], "path-style")) {
			a->path_style = true;
			continue;
		}
		while (k < ARRAY_LEN(options) && !bytes_is(w[i], options[k].name))
			k++;
		if (k == ARRAY_LEN(options) || i + 1 == p->words || *options[k].value != NULL)
			return "after its URL, archive takes endpoint URL, region NAME, profile NAME, cacert FILE, "
			       "role KIND, sse KIND, sse-kms-key-id ID and path-style, once each";
		*options[k].value = text_of(w[++i]);
	}
	if (a->role != NULL && strcmp(a->role, "web-identity") != 0 && strcmp(a->role, "container") != 0 &&
	    strcmp(a->role, "instance") != 0)
		return "role takes web-identity, container or instance";
	return cluster_parse_check_sse(a->url, a->sse, a->sse_kms_key);
}

static bool get_delay(struct bytes v, uint64_t *ms)
{
	char *text = text_of(v);
	bool ok = quantity_duration(text, ms) && *ms <= CLUSTER_DELAY_MS_MAX;

	free(text);
	return ok;
}

/* Could cluster_print write this word again? */
static bool is_value(struct bytes word)
{
	for (size_t i = 0; i < word.n; i++)
		if (word.p[i] < ' ' || word.p[i] == '"')
			return false;
	return word.n > 0;
}

static const char *parse_peer(struct parse *p)
{
	const struct bytes *w = p->word;
	const char *wrong = p->words < 3 ? "peer takes a region and its URLs: peer REGION URL[,URL..]"
	                                 : cluster_impl_add_peer(p->c, w[1], w[2]);
	struct cluster_peer *peer;
	bool has_delay = false;

	if (wrong != NULL)
		return wrong;
	peer = &p->c->peers[p->c->peers_n - 1];
	for (size_t i = 3; i < p->words; i++) {
		bool has_value = i + 1 < p->words && is_value(w[i + 1]);

		if (bytes_is(w[i], "cut") && !peer->cut) {
			peer->cut = true;
		} else if (bytes_is(w[i], "profile") && has_value && peer->profile == NULL) {
			peer->profile = text_of(w[++i]);
		} else if (bytes_is(w[i], "cacert") && has_value && peer->cacert == NULL) {
			peer->cacert = text_of(w[++i]);
		} else if (bytes_is(w[i], "delay") && has_value && !has_delay) {
			has_delay = true;
			if (!get_delay(w[++i], &peer->delay_ms))
				return "delay takes a time of at most 5s, such as 80ms";
		} else {
			return "after its URLs, peer takes profile NAME, cacert FILE, delay TIME and cut, once each";
		}
	}
	return NULL;
}

static const char *parse_line(struct parse *p)
{
	struct bytes verb = p->word[0];

	if (bytes_is(verb, "format"))
		return parse_format(p);
	if (!p->has_format)
		return "the first line that is not a comment must be \"format\" and a number";
	if (bytes_is(verb, "cluster"))
		return parse_cluster(p);
	if (bytes_is(verb, "region"))
		return parse_region(p);
	if (bytes_is(verb, "account"))
		return parse_account(p);
	if (bytes_is(verb, "isolate"))
		return parse_isolate(p);
	if (bytes_is(verb, "host"))
		return parse_host(p);
	if (bytes_is(verb, "node"))
		return parse_node(p);
	if (bytes_is(verb, "memds"))
		return parse_addr(p, &p->c->memds);
	if (bytes_is(verb, "autoadmin"))
		return parse_addr(p, &p->c->autoadmin);
	if (bytes_is(verb, "router"))
		return parse_addr(p, &p->c->router);
	if (bytes_is(verb, "gac"))
		return parse_addr(p, &p->c->gac);
	if (bytes_is(verb, "archive"))
		return parse_archive(p);
	if (bytes_is(verb, "peer"))
		return parse_peer(p);
	return "a line must begin with format, cluster, region, account, isolate, host, node, memds, autoadmin, "
	       "router, gac, archive or peer, and then a blank";
}

/* Such a line may have a path with blanks, in double quotes. */
static bool takes_quotes(const struct parse *p)
{
	return p->words > 0 && (bytes_is(p->word[0], "archive") || bytes_is(p->word[0], "peer"));
}

static const char *split(struct parse *p, struct bytes line)
{
	p->words = 0;
	for (size_t i = 0; i < line.n;) {
		size_t from = i;

		if (line.p[i] == ' ' || line.p[i] == '\t') {
			i++;
			continue;
		}
		if (line.p[i] == '#')
			break;
		if (p->words == WORDS_MAX)
			return "too many words";
		if (line.p[i] == '"' && takes_quotes(p)) {
			const uint8_t *end = memchr(line.p + i + 1, '"', line.n - i - 1);

			if (end == NULL)
				return "a double quote is not closed";
			i = (size_t)(end - line.p) + 1;
			p->word[p->words++] = (struct bytes){ line.p + from + 1, i - from - 2 };
			continue;
		}
		while (i < line.n && line.p[i] != ' ' && line.p[i] != '\t')
			i++;
		p->word[p->words++] = (struct bytes){ line.p + from, i - from };
	}
	return NULL;
}

/* The cause may be a character that editors do not show. */
static void explain(struct buf *why, size_t number, struct bytes line, const char *wrong)
{
	size_t at = 0;

	buf_fmt(why, "line %zu: %s", number, wrong);
	while (at < line.n && line.p[at] != '#' && (line.p[at] == '\t' || (line.p[at] >= ' ' && line.p[at] < 0x7f)))
		at++;
	if (at < line.n && line.p[at] != '#')
		buf_fmt(why, "; column %zu has the byte 0x%02x, which is not printable ASCII", at + 1, line.p[at]);
}

static bool parse_lines(struct parse *p, struct bytes text, struct buf *why)
{
	for (size_t number = 1; text.n > 0; number++) {
		struct bytes line = text_line(&text);
		const char *wrong = split(p, line);

		if (wrong == NULL && p->words > 0)
			wrong = parse_line(p);
		if (wrong != NULL) {
			explain(why, number, line, wrong);
			return false;
		}
	}
	return true;
}

bool cluster_parse(struct bytes text, struct cluster *c, struct buf *why)
{
	struct parse p = { .c = c };

	*c = (struct cluster){ 0 };
	if (text.n > CLUSTER_FILE_BYTES_MAX) {
		buf_str(why, "the file is too large");
	} else if (parse_lines(&p, text, why)) {
		if (!p.has_format)
			buf_str(why, "the file is empty, or has only comments");
		else if (!p.has_cluster)
			buf_str(why, "no line gives the cluster's identity: \"cluster\" and 32 hexadecimal digits");
		else if (c->peers_n > 0 && c->region == NULL)
			buf_str(why, CLUSTER_IMPL_NO_REGION);
		else if (c->peers_n > 0 && c->isolated)
			buf_str(why, CLUSTER_IMPL_ISOLATED);
		else
			return true;
	}
	cluster_fini(c);
	return false;
}
