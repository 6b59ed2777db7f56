#include "calls/metrics_merge.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"

#define FAMILIES_MAX 4096
#define UP "# HELP ddb_up 1: the process answers\n# TYPE ddb_up gauge\nddb_up "

struct family {
	struct bytes name; /* owned */
	struct buf head, samples;
};

struct metrics_merge {
	const char *label;
	struct family *families;
	size_t n;
};

struct metrics_merge *metrics_merge_new(const char *label)
{
	struct metrics_merge *c = mem_new(sizeof *c);

	c->label = label;
	return c;
}

void metrics_merge_free(struct metrics_merge *c)
{
	if (c == NULL)
		return;
	for (size_t i = 0; i < c->n; i++) {
		free((void *)(uintptr_t)c->families[i].name.p);
		buf_fini(&c->families[i].head);
		buf_fini(&c->families[i].samples);
	}
	free(c->families);
	free(c);
}

/* The name in "# HELP name text" or "# TYPE name counter"; empty if the line is neither. */
static struct bytes comment_name(struct bytes line)
{
	const uint8_t *end;

	if (!bytes_starts(line, BYTES_LIT("# HELP ")) && !bytes_starts(line, BYTES_LIT("# TYPE ")))
		return BYTES_NONE;
	line.p += 7;
	line.n -= 7;
	end = memchr(line.p, ' ', line.n);
	return end != NULL ? (struct bytes){ line.p, (size_t)(end - line.p) } : line;
}

static struct family *family(struct metrics_merge *c, struct bytes name, bool *is_new)
{
	*is_new = false;
	for (size_t i = 0; i < c->n; i++)
		if (bytes_eq(c->families[i].name, name))
			return &c->families[i];
	if (c->n == FAMILIES_MAX)
		return NULL;
	*is_new = true;
	MEM_PUSH(c->families, c->n, (struct family){ .name = bytes_copy(name) });
	return &c->families[c->n - 1];
}

/* name{labels} value, or name value */
static void put_sample(struct buf *b, struct bytes line, const char *label, const char *process)
{
	size_t i = 0;

	while (i < line.n && line.p[i] != '{' && line.p[i] != ' ')
		i++;
	buf_bytes(b, (struct bytes){ line.p, i });
	buf_fmt(b, "{%s=\"%s\"", label, process);
	if (i < line.n && line.p[i] == '{') {
		i++;
		buf_str(b, i < line.n && line.p[i] != '}' ? "," : "");
	} else {
		buf_str(b, "}");
	}
	buf_bytes(b, (struct bytes){ line.p + i, line.n - i });
	buf_str(b, "\n");
}

void metrics_merge_add(struct metrics_merge *c, const char *process, struct bytes text)
{
	struct family *f = NULL;
	bool is_new = false;

	while (text.n > 0) {
		struct bytes line = text_take_until(&text, '\n'), name = comment_name(line);

		if (name.n > 0 && (f == NULL || !bytes_eq(f->name, name)))
			f = family(c, name, &is_new);
		if (f == NULL || line.n == 0)
			continue;
		if (line.p[0] != '#') {
			put_sample(&f->samples, line, c->label, process);
		} else if (is_new && name.n > 0) {
			buf_bytes(&f->head, line);
			buf_str(&f->head, "\n");
		}
	}
}

void metrics_merge_print(const struct metrics_merge *c, struct buf *out)
{
	for (size_t i = 0; i < c->n; i++) {
		buf_bytes(out, buf_view(&c->families[i].head));
		buf_bytes(out, buf_view(&c->families[i].samples));
	}
}

void metrics_merge_answers(struct metrics_merge *c, const struct rpc_fanout *asks, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct msg_metrics_text m;

		if (asks[i].answered && asks[i].answer_type == MSG_metrics_text &&
		    msg_get_metrics_text(buf_view(&asks[i].answer), &m, MSG_VERSION))
			metrics_merge_add(c, asks[i].name, m.text);
	}
	for (size_t i = 0; i < n; i++)
		metrics_merge_add(c, asks[i].name, asks[i].answered ? BYTES_LIT(UP "1") : BYTES_LIT(UP "0"));
}

size_t metrics_merge_ask(struct metrics_merge *c, const char *home, const struct cluster *cluster, unsigned wait_ms,
                         size_t *all)
{
	struct rpc_fanout *asks = rpc_fanout_everyone(home, cluster, MSG_metrics, all);
	size_t answered = 0;

	rpc_fanout_all(home, cluster, asks, *all, wait_ms);
	for (size_t i = 0; i < *all; i++)
		answered += asks[i].answered;
	if (answered > 0)
		metrics_merge_answers(c, asks, *all);
	for (size_t i = 0; answered > 0 && i < *all; i++)
		if (!asks[i].answered)
			log_warn("%s is not responding", asks[i].name);
	rpc_fanout_free(asks, *all);
	return answered;
}
