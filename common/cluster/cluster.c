#include "cluster/cluster.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"

#define WORDS_MAX 16

void cluster_fini(struct cluster *c)
{
	struct cluster_addrs *lists[] = { &c->memds, &c->autoadmin, &c->router, &c->gac };

	for (size_t i = 0; i < c->nodes_n; i++) {
		free(c->nodes[i].name);
		free(c->nodes[i].zone);
		free(c->nodes[i].addr);
	}
	free(c->nodes);
	for (size_t k = 0; k < ARRAY_LEN(lists); k++) {
		for (size_t i = 0; i < lists[k]->n; i++)
			free(lists[k]->v[i]);
		free(lists[k]->v);
	}
	free(c->region);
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

static const char *parse_region(struct parse *p)
{
	if (p->c->region != NULL)
		return "a second region";
	if (p->words != 2 || !is_name(p->word[1]))
		return "region takes one name";
	p->c->region = text_of(p->word[1]);
	return NULL;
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
	return "a line begins with format, cluster, region, node, memds, autoadmin, router, gac or archive, and then a "
	       "blank";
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
		if (line.p[i] == '"' && p->words > 0 && bytes_is(p->word[0], "archive")) { /* a path with blanks */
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
		if (p.has_cluster)
			return true;
		buf_str(why, p.has_format
		                     ? "no line gives the cluster's identity: \"cluster\" and 32 hexadecimal digits"
		                     : "the file is empty, or has only comments");
	}
	cluster_fini(c);
	return false;
}

static void print_word(const char *word, struct buf *out)
{
	buf_fmt(out, word[0] == '\0' || word[0] == '#' || strpbrk(word, " \t") != NULL ? " \"%s\"" : " %s", word);
}

static void print_archive(const struct cluster_archive *a, struct buf *out)
{
	const char *const options[][2] = {
		{ "endpoint", a->endpoint }, { "region", a->region }, { "profile", a->profile },
		{ "cacert", a->cacert },     { "role", a->role },
	};

	buf_str(out, "archive");
	print_word(a->url, out);
	for (size_t i = 0; i < ARRAY_LEN(options); i++)
		if (options[i][1] != NULL) {
			print_word(options[i][0], out);
			print_word(options[i][1], out);
		}
	buf_str(out, a->path_style ? " path-style\n" : "\n");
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
	for (size_t i = 0; i < c->nodes_n; i++)
		buf_fmt(out, "node %u %s zone %s addr %s incarnation %u\n", c->nodes[i].number, c->nodes[i].name,
		        c->nodes[i].zone, c->nodes[i].addr, c->nodes[i].incarnation);
	for (size_t k = 0; k < ARRAY_LEN(lists); k++)
		for (size_t i = 0; i < lists[k].a->n; i++)
			buf_fmt(out, "%s %s\n", lists[k].verb, lists[k].a->v[i]);
	if (c->archive.url != NULL)
		print_archive(&c->archive, out);
}

/* --- the file */

int cluster_load(const char *home, struct cluster *c)
{
	char *path = mem_fmt("%s/cluster", home), *throttle = mem_fmt("%s/" CLUSTER_THROTTLE, home);
	struct buf text, why = { 0 };
	int rc = -1;

	*c = (struct cluster){ 0 };
	buf_init(&text, CLUSTER_FILE_BYTES_MAX + 4096);
	if (file_read_text(path, &text) != 0) {
		rc = errno == ENOENT ? 1 : -1;
		if (rc < 0)
			log_err("%s: %m", path);
	} else if (cluster_parse(buf_view(&text), c, &why)) {
		rc = 0;
		if (c->gac.n == 0 && access(throttle, F_OK) == 0)
			cluster_add_addr(&c->gac, CLUSTER_GAC);
	} else {
		log_err("%s: %.*s", path, BYTES_ARG(why));
	}
	buf_fini(&text);
	buf_fini(&why);
	free(path);
	free(throttle);
	return rc;
}

int cluster_save(const char *home, const struct cluster *c)
{
	char *path = mem_fmt("%s/cluster", home), *throttle = mem_fmt("%s/" CLUSTER_THROTTLE, home);
	struct cluster as = *c; /* a shallow copy */
	struct buf text = { 0 };
	int rc = 0;

	if (c->gac.n == 1 && strcmp(c->gac.v[0], CLUSTER_GAC) == 0) {
		as.gac.n = 0;
		rc = access(throttle, F_OK) == 0 ? 0 : file_replace(throttle, BYTES_NONE, FILE_DURABLE);
	}
	cluster_print(&as, &text);
	if (rc == 0)
		rc = file_replace(path, buf_view(&text), FILE_DURABLE);
	buf_fini(&text);
	free(path);
	free(throttle);
	return rc;
}

static int lock(const char *home, struct cluster *c, int how)
{
	int fd = open(home, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || flock(fd, how) != 0) {
		bool busy = errno == EWOULDBLOCK;

		if (!busy)
			log_err("%s: %m", home);
		if (fd >= 0)
			close(fd);
		return busy ? CLUSTER_BUSY : -1;
	}
	cluster_fini(c);
	if (cluster_load(home, c) == 0)
		return fd;
	close(fd);
	return -1;
}

int cluster_lock(const char *home, struct cluster *c)
{
	return lock(home, c, LOCK_EX);
}

int cluster_try_lock(const char *home, struct cluster *c)
{
	return lock(home, c, LOCK_EX | LOCK_NB);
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
