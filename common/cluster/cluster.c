#include "cluster/cluster.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/endpoint.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/text.h"
#include "data/global.h"

#define WORDS_MAX 16

static void free_addrs(struct cluster_addrs *a)
{
	for (size_t i = 0; i < a->n; i++)
		free(a->v[i]);
	free(a->v);
}

static void free_peer(struct cluster_peer *peer)
{
	free(peer->region);
	free_addrs(&peer->urls);
	free(peer->profile);
	free(peer->cacert);
}

void cluster_fini(struct cluster *c)
{
	struct cluster_addrs *lists[] = { &c->memds, &c->autoadmin, &c->router, &c->gac };

	for (size_t i = 0; i < c->nodes_n; i++) {
		free(c->nodes[i].name);
		free(c->nodes[i].zone);
		free(c->nodes[i].addr);
	}
	free(c->nodes);
	for (size_t k = 0; k < ARRAY_LEN(lists); k++)
		free_addrs(lists[k]);
	for (size_t i = 0; i < c->peers_n; i++)
		free_peer(&c->peers[i]);
	free(c->peers);
	while (c->hosts_n > 0)
		cluster_remove_host(c, c->hosts[c->hosts_n - 1].name);
	free(c->hosts);
	free(c->region);
	free(c->account);
	free(c->archive.url);
	free(c->archive.endpoint);
	free(c->archive.region);
	free(c->archive.profile);
	free(c->archive.cacert);
	free(c->archive.role);
	*c = (struct cluster){ 0 };
}

/* --- valid names and addresses */

static bool is_name(struct bytes v)
{
	for (size_t i = 0; i < v.n; i++) {
		uint8_t ch = v.p[i];

		if (!((ch | 32) >= 'a' && (ch | 32) <= 'z') && !(ch >= '0' && ch <= '9') && ch != '-' && ch != '_' &&
		    ch != '.')
			return false;
	}
	return v.n > 0 && v.n <= CLUSTER_NAME_MAX;
}

static bool is_addr(struct bytes v)
{
	for (size_t i = 0; i < v.n; i++)
		if (v.p[i] <= ' ' || v.p[i] == 0x7f)
			return false;
	return v.n <= CLUSTER_ADDR_MAX && v.n > 5 &&
	       (bytes_starts(v, BYTES_LIT("unix:")) || bytes_starts(v, BYTES_LIT("tcp:")) ||
	        bytes_starts(v, BYTES_LIT("tls:")));
}

bool cluster_is_name(const char *name)
{
	return is_name(bytes_str(name));
}

bool cluster_is_addr(const char *addr)
{
	return is_addr(bytes_str(addr));
}

static bool get_number(struct bytes v, uint32_t *out)
{
	uint64_t n = 0;

	for (size_t i = 0; i < v.n && n <= UINT32_MAX; i++) {
		if (v.p[i] < '0' || v.p[i] > '9')
			return false;
		n = n * 10 + (uint64_t)(v.p[i] - '0');
	}
	*out = (uint32_t)n;
	return v.n > 0 && v.p[0] != '0' && n <= UINT32_MAX;
}

static char *text_of(struct bytes v)
{
	return (char *)(uintptr_t)bytes_copy(v).p;
}

/* --- building */

static void add_node(struct cluster *c, struct cluster_node node)
{
	MEM_PUSH(c->nodes, c->nodes_n, node);
}

static void add_addr(struct cluster_addrs *a, char *addr)
{
	MEM_PUSH(a->v, a->n, addr);
}

bool cluster_is_account(const char *id)
{
	return strlen(id) == strlen(CLUSTER_ACCOUNT) && strspn(id, "0123456789") == strlen(id);
}

void cluster_set_region(struct cluster *c, const char *region)
{
	assert(is_name(bytes_str(region)));
	free(c->region);
	c->region = mem_str(region);
}

void cluster_add_node(struct cluster *c, uint32_t number, const char *name, const char *zone, const char *addr,
                      uint32_t incarnation)
{
	assert(number > 0 && incarnation > 0 && c->nodes_n < CLUSTER_NODES_MAX && cluster_node(c, name) == NULL);
	assert(is_name(bytes_str(name)) && is_name(bytes_str(zone)) && is_addr(bytes_str(addr)));
	add_node(c, (struct cluster_node){ number, incarnation, mem_str(name), mem_str(zone), mem_str(addr) });
}

void cluster_remove_node(struct cluster *c, const char *name)
{
	size_t i = 0;

	while (strcmp(c->nodes[i].name, name) != 0)
		i++;
	free(c->nodes[i].name);
	free(c->nodes[i].zone);
	free(c->nodes[i].addr);
	memmove(&c->nodes[i], &c->nodes[i + 1], (--c->nodes_n - i) * sizeof *c->nodes);
}

void cluster_add_addr(struct cluster_addrs *a, const char *addr)
{
	assert(a->n < CLUSTER_ADDRS_MAX && is_addr(bytes_str(addr)));
	add_addr(a, mem_str(addr));
}

void cluster_clear_addrs(struct cluster_addrs *a)
{
	free_addrs(a);
	*a = (struct cluster_addrs){ 0 };
}

bool cluster_lists(const struct cluster_addrs *a, const char *program)
{
	if (a->n == 0)
		log_err("ddb-%s cannot be asked, because the cluster file has no line \"%s ADDRESS\"; see "
		        "ddb-cluster(5)",
		        program, program);
	return a->n > 0;
}

const struct cluster_node *cluster_node(const struct cluster *c, const char *name)
{
	for (size_t i = 0; i < c->nodes_n; i++)
		if (strcmp(c->nodes[i].name, name) == 0)
			return &c->nodes[i];
	return NULL;
}

/* --- peers */

#define URL_FORM "the URL of a peer has the form https://HOST[:PORT], and commas separate several"

static bool is_host(const char *host)
{
	return endpoint_is_address(host) ||
	       host[strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._")] == '\0';
}

/* What is wrong with the URL of a peer, or NULL. */
static const char *check_url(struct bytes url)
{
	bool plain = bytes_starts(url, BYTES_LIT("http://")), has_port;
	size_t scheme = strlen(plain ? "http://" : "https://");
	char text[ENDPOINT_HOST_BYTES];
	struct endpoint e;

	if ((!plain && !bytes_starts(url, BYTES_LIT("https://"))) || url.n >= sizeof text - sizeof ":1" ||
	    memchr(url.p, '\0', url.n) != NULL)
		return URL_FORM;
	url = (struct bytes){ url.p + scheme, url.n - scheme };
	if (url.n > 0 && url.p[url.n - 1] == '/')
		url.n--;
	has_port = memchr(url.p, ':', url.n) != NULL && url.p[url.n - 1] != ']';
	snprintf(text, sizeof text, "tcp:%.*s%s", BYTES_ARG(url), has_port ? "" : ":1");
	if (!endpoint_parse(text, &e) || e.port == 0 || !is_host(e.host) ||
	    (strchr(e.host, ':') != NULL) != (url.p[0] == '['))
		return URL_FORM;
	if (plain && !endpoint_is_loopback(e.host))
		return "http:// is only for a peer on this host, because items would travel unencrypted; use https://";
	return NULL;
}

static const char *read_urls(struct bytes list, struct cluster_addrs *urls)
{
	for (size_t from = 0, end; from <= list.n; from = end + 1) {
		struct bytes url;
		const char *wrong;

		for (end = from; end < list.n && list.p[end] != ',';)
			end++;
		url = (struct bytes){ list.p + from, end - from };
		wrong = check_url(url);
		if (wrong != NULL)
			return wrong;
		for (size_t i = 0; i < urls->n; i++)
			if (bytes_is(url, urls->v[i]))
				return "the peer has the same URL twice";
		if (urls->n == CLUSTER_ADDRS_MAX)
			return "a peer has at most 64 URLs";
		add_addr(urls, text_of(url));
	}
	return NULL;
}

/* Versions of items name their region by a hash, and two regions must never make the same version. */
static const char *check_regions(struct bytes a, const char *b, const char *if_equal)
{
	if (global_region_id(a) != global_region_id(bytes_str(b)))
		return NULL;
	return bytes_is(a, b) ? if_equal
	                      : "the names of two regions have the same hash; give the new region another name";
}

static const char *check_not_own(struct bytes peer, const char *own)
{
	return check_regions(peer, own, "a peer has the name of this cluster's own region; each region needs its own");
}

static const char *add_peer(struct cluster *c, struct bytes region, struct bytes urls)
{
	struct cluster_peer peer = { 0 };
	const char *wrong = NULL;

	if (c->level < FORMAT_LEVEL_GLOBAL_TABLES)
		return "peers need format level 5; run `ddb upgrade finish` first";
	if (!is_name(region) || memchr(region.p, '.', region.n) != NULL || memchr(region.p, '_', region.n) != NULL)
		return "the name of a peer has 1 to 64 letters, digits and hyphens, as AWS's SDKs require of a region";
	if (c->peers_n == CLUSTER_PEERS_MAX)
		return "a cluster has at most 31 peers";
	if (c->region != NULL)
		wrong = check_not_own(region, c->region);
	for (size_t i = 0; i < c->peers_n && wrong == NULL; i++)
		wrong = check_regions(region, c->peers[i].region, "this region is a peer already");
	if (wrong == NULL)
		wrong = read_urls(urls, &peer.urls);
	if (wrong != NULL) {
		free_peer(&peer);
		return wrong;
	}
	peer.region = text_of(region);
	MEM_PUSH(c->peers, c->peers_n, peer);
	return NULL;
}

#define NO_REGION "a cluster with peers needs the line \"region NAME\" in its file"

struct cluster_peer *cluster_add_peer(struct cluster *c, const char *region, const char *urls, const char **why)
{
	*why = c->region == NULL ? NO_REGION : add_peer(c, bytes_str(region), bytes_str(urls));
	return *why == NULL ? &c->peers[c->peers_n - 1] : NULL;
}

void cluster_remove_peer(struct cluster *c, const char *region)
{
	struct cluster_peer *peer = cluster_peer(c, region);

	free_peer(peer);
	memmove(peer, peer + 1, (size_t)(&c->peers[--c->peers_n] - peer) * sizeof *peer);
}

struct cluster_peer *cluster_peer(const struct cluster *c, const char *region)
{
	for (size_t i = 0; i < c->peers_n; i++)
		if (strcmp(c->peers[i].region, region) == 0)
			return &c->peers[i];
	return NULL;
}

/* --- parsing */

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

static const char *parse_region(struct parse *p)
{
	const char *wrong = NULL;

	if (p->c->region != NULL)
		return "a second region";
	if (p->words != 2 || !is_name(p->word[1]))
		return "region takes one name";
	p->c->region = text_of(p->word[1]);
	for (size_t i = 0; i < p->c->peers_n && wrong == NULL; i++)
		wrong = check_not_own(bytes_str(p->c->peers[i].region), p->c->region);
	return wrong;
}

static const char *parse_node(struct parse *p)
{
	struct cluster_node node = { 0 };
	const struct bytes *w = p->word;

	if (p->words != 9 || !bytes_is(w[3], "zone") || !bytes_is(w[5], "addr") || !bytes_is(w[7], "incarnation"))
		return "not of the form node NUMBER NAME zone ZONE addr ADDR incarnation N";
	if (!get_number(w[1], &node.number) || !get_number(w[8], &node.incarnation))
		return "number and incarnation are numbers from 1 on";
	if (!is_name(w[2]) || !is_name(w[4]))
		return "a name has 1 to 64 letters, digits and . - _";
	if (!is_addr(w[6]))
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
	add_node(p->c, node);
	return NULL;
}

static const char *parse_host(struct parse *p)
{
	const struct bytes *w = p->word;
	uint8_t key[CLUSTER_KEY_BYTES];
	char *name, *addr;
	const char *wrong;

	if (p->words != 6 || !bytes_is(w[2], "addr") || !bytes_is(w[4], "key") || !is_name(w[1]) ||
	    memchr(w[3].p, '\0', w[3].n) != NULL)
		return "not of the form host NAME addr HOST key HEX";
	if (!bytes_hex(w[5], key, sizeof key))
		return "key takes 64 hexadecimal digits";
	name = text_of(w[1]);
	addr = text_of(w[3]);
	wrong = cluster_add_host(p->c, name, addr, key);
	free(name);
	free(addr);
	return wrong;
}

static const char *parse_addr(struct parse *p, struct cluster_addrs *a)
{
	if (p->words != 2 || !is_addr(p->word[1]))
		return "expected one address: unix:PATH, tcp:HOST:PORT or tls:HOST:PORT";
	if (a->n == CLUSTER_ADDRS_MAX)
		return "too many addresses";
	add_addr(a, text_of(p->word[1]));
	return NULL;
}

static const char *parse_archive(struct parse *p)
{
	struct cluster_archive *a = &p->c->archive;
	const struct {
		const char *name;
		char **value;
	} options[] = {
		{ "endpoint", &a->endpoint }, { "region", &a->region }, { "profile", &a->profile },
		{ "cacert", &a->cacert },     { "role", &a->role },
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
			       "role KIND and path-style, once each";
		*options[k].value = text_of(w[++i]);
	}
	if (a->role != NULL && strcmp(a->role, "web-identity") != 0 && strcmp(a->role, "container") != 0 &&
	    strcmp(a->role, "instance") != 0)
		return "role takes web-identity, container or instance";
	return NULL;
}

static bool get_delay(struct bytes v, uint64_t *ms)
{
	char *text = text_of(v);
	bool ok = opt_ms(text, ms) && *ms <= CLUSTER_DELAY_MS_MAX;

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
	                                 : add_peer(p->c, w[1], w[2]);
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
	return "a line begins with format, cluster, region, account, host, node, memds, autoadmin, router, gac, "
	       "archive or peer, and then a blank";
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
			buf_str(why, NO_REGION);
		else
			return true;
	}
	cluster_fini(c);
	return false;
}

static void print_word(const char *word, struct buf *out)
{
	buf_fmt(out, word[0] == '\0' || word[0] == '#' || strpbrk(word, " \t") != NULL ? " \"%s\"" : " %s", word);
}

static void print_option(const char *name, const char *value, struct buf *out)
{
	if (value != NULL) {
		print_word(name, out);
		print_word(value, out);
	}
}

static void print_archive(const struct cluster_archive *a, struct buf *out)
{
	buf_str(out, "archive");
	print_word(a->url, out);
	print_option("endpoint", a->endpoint, out);
	print_option("region", a->region, out);
	print_option("profile", a->profile, out);
	print_option("cacert", a->cacert, out);
	print_option("role", a->role, out);
	buf_str(out, a->path_style ? " path-style\n" : "\n");
}

static void print_peer(const struct cluster_peer *peer, struct buf *out)
{
	buf_fmt(out, "peer %s", peer->region);
	for (size_t i = 0; i < peer->urls.n; i++)
		buf_fmt(out, "%c%s", i == 0 ? ' ' : ',', peer->urls.v[i]);
	print_option("profile", peer->profile, out);
	print_option("cacert", peer->cacert, out);
	if (peer->delay_ms > 0)
		buf_fmt(out, " delay %" PRIu64 "ms", peer->delay_ms);
	buf_str(out, peer->cut ? " cut\n" : "\n");
}

void cluster_print(const struct cluster *c, struct buf *out)
{
	const struct {
		const char *verb;
		const struct cluster_addrs *a;
	} lists[] = {
		{ "memds", &c->memds },
		{ "autoadmin", &c->autoadmin },
		{ "router", &c->router },
		{ "gac", &c->gac },
	};

	buf_fmt(out, "format %u\ncluster ", c->level > 0 ? c->level : FORMAT_LEVEL_FIRST);
	buf_hex(out, (struct bytes){ c->id, sizeof c->id });
	buf_str(out, "\n");
	if (c->region != NULL)
		buf_fmt(out, "region %s\n", c->region);
	if (c->account != NULL)
		buf_fmt(out, "account %s\n", c->account);
	for (size_t i = 0; i < c->hosts_n; i++) {
		buf_fmt(out, "host %s addr %s key ", c->hosts[i].name, c->hosts[i].addr);
		buf_hex(out, (struct bytes){ c->hosts[i].key, sizeof c->hosts[i].key });
		buf_str(out, "\n");
	}
	for (size_t i = 0; i < c->nodes_n; i++)
		buf_fmt(out, "node %u %s zone %s addr %s incarnation %u\n", c->nodes[i].number, c->nodes[i].name,
		        c->nodes[i].zone, c->nodes[i].addr, c->nodes[i].incarnation);
	for (size_t k = 0; k < ARRAY_LEN(lists); k++)
		for (size_t i = 0; i < lists[k].a->n; i++)
			buf_fmt(out, "%s %s\n", lists[k].verb, lists[k].a->v[i]);
	if (c->archive.url != NULL)
		print_archive(&c->archive, out);
	for (size_t i = 0; i < c->peers_n; i++)
		print_peer(&c->peers[i], out);
}

bool cluster_equal(const struct cluster *a, const struct cluster *b)
{
	struct buf x = { 0 }, y = { 0 };
	bool equal;

	cluster_print(a, &x);
	cluster_print(b, &y);
	equal = bytes_eq(buf_view(&x), buf_view(&y));
	buf_fini(&x);
	buf_fini(&y);
	return equal;
}

size_t cluster_replicas(const struct cluster *c)
{
	size_t zones = 0;

	for (size_t i = 0; i < c->nodes_n; i++) {
		size_t j = 0;

		while (strcmp(c->nodes[j].zone, c->nodes[i].zone) != 0)
			j++;
		zones += j == i;
	}
	return zones < 3 ? zones : 3;
}

char *cluster_addr(const char *home, const char *addr)
{
	if (strncmp(addr, "unix:", 5) == 0 && addr[5] != '/')
		return mem_fmt("unix:%s/%s", home, addr + 5);
	return mem_str(addr);
}

char *cluster_tls(const char *home)
{
	return mem_fmt("%s/tls", home);
}
