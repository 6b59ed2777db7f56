#include "settings/settings.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/text.h"
#include "os/endpoint.h"
#include "proto/throughput_limits.h"
#include "proto/wal_segment.h"
#include "settings/sizing.h"
#include "tls/cert.h"

#define NEAR_MAX 2 /* the largest edit distance for "did you mean" */

/* The words of settings.def. */
#define KIB ((uint64_t)1 << 10)
#define MIB ((uint64_t)1 << 20)
#define TIB ((uint64_t)1 << 40)
#define PIB ((uint64_t)1 << 50)
#define SECOND ((uint64_t)1000)
#define DAY (86400 * SECOND)
#define UNITS THROUGHPUT_LIMITS_MAX
#define BY(program) SETTING_BY_##program
#define QUOTA (BY(ROUTER) | BY(AUTOADMIN))
enum { LIVE, RESTART };

/* clang-format off */
#define SETTING(ID, name_, option_, TYPE, min_, max_, default_, SCOPE, effect, programs_, GROUP, help_) \
	{ .id = SETTING_##ID, .name = name_, .option = option_, .type = SETTING_IS_##TYPE, .min = min_, .max = max_, \
	  .fallback = default_, .scope = SETTING_OF_##SCOPE, .restart = effect == RESTART, .programs = programs_, \
	  .group = SETTING_IN_##GROUP, .help = help_, .secret = SETTING_IS_##TYPE == SETTING_IS_SECRET, \
	  .automatic = SETTING_##ID == SETTING_ROUTERS || SETTING_##ID == SETTING_NODES, \
	  .family = SETTING_##ID == SETTING_PEER || SETTING_##ID == SETTING_ROOT_KEY },
/* clang-format on */
static const struct setting_info table[SETTINGS_N] = {
#include "settings/settings.def"
};

static const struct word {
	const char *text;
	uint64_t number; /* the first word with a number is the canonical one */
} switches[] = { { "on", 1 }, { "off", 0 }, { "true", 1 }, { "false", 0 }, { "yes", 1 },
	         { "no", 0 }, { "1", 1 },   { "0", 0 },    { NULL, 0 } },
  levels[] = { { "err", LOG_LEVEL_ERR },     { "warn", LOG_LEVEL_WARN },
	       { "info", LOG_LEVEL_INFO },   { "debug", LOG_LEVEL_DEBUG },
	       { "error", LOG_LEVEL_ERR },   { "warning", LOG_LEVEL_WARN },
	       { "notice", LOG_LEVEL_INFO }, { NULL, 0 } };

const struct setting_info *settings_info(enum setting id)
{
	return &table[id];
}

static bool is_member(struct bytes name, const char *family)
{
	if (!bytes_starts(name, bytes_str(family)) || name.n == strlen(family) || name.n > SETTINGS_NAME_BYTES_MAX)
		return false;
	for (size_t i = 0; i < name.n; i++)
		if (name.p[i] <= ' ' || name.p[i] > '~' || strchr("=#\"\\", name.p[i]) != NULL)
			return false;
	return true;
}

const struct setting_info *settings_find(struct bytes name)
{
	for (const struct setting_info *s = table; s < table + SETTINGS_N; s++)
		if (s->family ? is_member(name, s->name) : bytes_is(name, s->name))
			return s;
	return NULL;
}

/* Why this option of `ddb up` is no setting; NULL if it is no such option. */
static const char *why_not_stored(const char *name)
{
	static const struct {
		const char *names[9], *why;
	} others[] = {
		{ { "any-key", "open-to-network", "origin", "host-name", "any-origin", "like-local", "isolate",
		    "seed" },
		  "is never stored, so that a later start cannot accidentally accept unsigned requests; give it as an "
		  "option of each `ddb up`" },
		{ { "replicas", "region", "account", "format-level" },
		  "is an option of the first `ddb up`, and the home keeps it" },
		{ { "credentials", "throttle", "regions", "region-delay" },
		  "is an option of `ddb up` that the home keeps for later starts" },
	};

	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		for (const char *const *other = others[i].names; *other != NULL; other++)
			if (strcmp(*other, name) == 0)
				return others[i].why;
	return NULL;
}

/* The nearest name, or else the first that contains this one. */
static const struct setting_info *find_near(const char *name)
{
	const struct setting_info *best = NULL;
	unsigned best_distance = strlen(name) < 4 ? 2 : NEAR_MAX + 1;

	for (const struct setting_info *s = table; s < table + SETTINGS_N; s++) {
		unsigned distance = text_distance(name, s->name);

		if (distance < best_distance) {
			best = s;
			best_distance = distance;
		}
	}
	for (const struct setting_info *s = table; s < table + SETTINGS_N && best == NULL && strlen(name) > 2; s++)
		if (strcasestr(s->name, name) != NULL)
			best = s;
	return best;
}

void settings_put_unknown(struct bytes name, struct buf *why)
{
	char *copy = mem_copy(name.p, name.n < SETTINGS_NAME_BYTES_MAX ? name.n : SETTINGS_NAME_BYTES_MAX);
	const char *bare = copy + strspn(copy, "-"), *reason = why_not_stored(bare);
	const struct setting_info *near = find_near(bare);

	if (reason != NULL)
		buf_fmt(why, "--%s %s", bare, reason);
	else if (near != NULL)
		buf_fmt(why, "unknown setting \"%s\" (did you mean %s%s?)", copy, near->name,
		        near->family ? "NAME" : "");
	else
		buf_fmt(why, "unknown setting \"%s\"; `ddb config list` shows all", copy);
	free(copy);
}

/* --- values */

static const struct word *find_word(const struct setting_info *s, const char *text)
{
	const struct word *first = s->type == SETTING_IS_SWITCH ? switches : levels, *w = first;

	while (w->text != NULL && strcasecmp(w->text, text) != 0)
		w++;
	while (w->text != NULL && first->number != w->number)
		first++;
	return w->text != NULL ? first : NULL;
}

static enum opt_type number_type(const struct setting_info *s)
{
	return s->type == SETTING_IS_TIME ? OPT_TYPE_MS : s->type == SETTING_IS_SIZE ? OPT_TYPE_SIZE : OPT_TYPE_U64;
}

void settings_put_number(const struct setting_info *s, uint64_t v, struct buf *out)
{
	opt_put_number(out, number_type(s), v);
}

bool settings_is_auto(const char *text)
{
	return text != NULL && strcasecmp(text, SETTINGS_AUTO) == 0;
}

static bool check_number(const struct setting_info *s, const char *text, struct buf *canonical, struct buf *why)
{
	uint64_t v;

	if (s->automatic && settings_is_auto(text)) {
		buf_str(canonical, SETTINGS_AUTO);
		return true;
	}
	if (!opt_number(number_type(s), text, &v) || v < s->min || v > s->max) {
		buf_fmt(why, "%s: ", s->name);
		opt_put_refusal(why, number_type(s), text, s->min, s->max);
		buf_str(why, s->automatic ? "; " SETTINGS_AUTO " fits the number to the host" : "");
		return false;
	}
	if (s->id == SETTING_SEGMENT && v % WAL_SEGMENT_BLOCK != 0) {
		buf_fmt(why, "%s must be a multiple of 4K", s->name);
		return false;
	}
	settings_put_number(s, v, canonical);
	return true;
}

static bool check_word(const struct setting_info *s, const char *text, struct buf *canonical, struct buf *why)
{
	const struct word *w = find_word(s, text);

	if (w != NULL)
		buf_str(canonical, w->text);
	else
		buf_fmt(why, "%s: \"%s\" is not one of %s", s->name, text,
		        s->type == SETTING_IS_SWITCH ? "on off" : "err warn info debug");
	return w != NULL;
}

static bool check_address(const struct setting_info *s, const char *text, struct buf *why)
{
	struct sockaddr_storage a;
	struct endpoint at;

	if (endpoint_parse(text, &at) && endpoint_addr(&at, &a) != 0 && (uint64_t)at.port >= s->min)
		return true;
	buf_fmt(why, "%s %s: not of the form HOST:PORT, with an address %s", s->name, text,
	        s->min == 0 ? "or localhost as HOST" : "as HOST and a port other than 0");
	return false;
}

static bool check_text(const struct setting_info *s, const char *text, struct buf *canonical, struct buf *why)
{
	switch (s->type) {
	case SETTING_IS_NUMBER:
	case SETTING_IS_TIME:
	case SETTING_IS_SIZE:
		return check_number(s, text, canonical, why);
	case SETTING_IS_SWITCH:
	case SETTING_IS_LEVEL:
		return check_word(s, text, canonical, why);
	case SETTING_IS_ADDRESS:
		if (!check_address(s, text, why))
			return false;
		break;
	case SETTING_IS_HOST:
		if (!cert_name_ok(text)) {
			buf_fmt(why, "%s: \"%s\" is not a DNS name or an IP address; give one, without a port", s->name,
			        text);
			return false;
		}
		break;
	case SETTING_IS_FILE:
		if (text[0] != '/') {
			buf_fmt(why, "%s: \"%s\" is not an absolute path", s->name, text);
			return false;
		}
		break;
	case SETTING_IS_TEXT:
	case SETTING_IS_SECRET:
		break;
	}
	buf_str(canonical, text);
	return true;
}

static bool is_one_line(struct bytes text)
{
	for (size_t i = 0; i < text.n; i++)
		if ((text.p[i] < ' ' && text.p[i] != '\t') || text.p[i] == 0x7f)
			return false;
	return text.n <= SETTINGS_VALUE_BYTES_MAX;
}

bool settings_check(struct bytes name, struct bytes text, struct buf *canonical, struct buf *why)
{
	const struct setting_info *s = settings_find(name);
	char *copy;
	bool ok;

	text = text_trim(text);
	if (s == NULL) {
		settings_put_unknown(name, why);
		return false;
	}
	if (text.n == 0) {
		buf_fmt(why, "%.*s: the value is missing", BYTES_ARG(name));
		return false;
	}
	if (!is_one_line(text)) {
		buf_fmt(why, "%.*s: a value has at most %d bytes, and no control characters", BYTES_ARG(name),
		        SETTINGS_VALUE_BYTES_MAX);
		return false;
	}
	copy = mem_copy(text.p, text.n);
	ok = check_text(s, copy, canonical, why);
	explicit_bzero(copy, text.n);
	free(copy);
	return ok;
}

uint64_t settings_number(const struct setting_info *s, const char *canonical)
{
	bool is_number = s->type == SETTING_IS_NUMBER || s->type == SETTING_IS_TIME || s->type == SETTING_IS_SIZE;
	bool is_word = s->type == SETTING_IS_SWITCH || s->type == SETTING_IS_LEVEL;
	const struct word *w = canonical != NULL && is_word ? find_word(s, canonical) : NULL;
	uint64_t v = w != NULL ? w->number : 0;

	if (canonical != NULL && is_number)
		opt_number(number_type(s), canonical, &v);
	return v;
}

const char *settings_type_word(const struct setting_info *s)
{
	static const char *const words[] = {
		[SETTING_IS_SWITCH] = NULL,  [SETTING_IS_NUMBER] = "N",    [SETTING_IS_TIME] = "TIME",
		[SETTING_IS_SIZE] = "BYTES", [SETTING_IS_LEVEL] = "LEVEL", [SETTING_IS_ADDRESS] = "HOST:PORT",
		[SETTING_IS_FILE] = "FILE",  [SETTING_IS_TEXT] = "TEXT",   [SETTING_IS_SECRET] = "SECRET",
		[SETTING_IS_HOST] = "HOST",
	};

	return s->id == SETTING_PORT ? "PORT" : words[s->type];
}
