/* settings: the table, the check of values, and the text of lists. */
#include "settings/settings.h"

#include <string.h>

#include "check.h"

/* wanted: the canonical form; NULL: the value is refused, with a line that begins with the name. */
static bool becomes(const char *name, const char *text, const char *wanted)
{
	struct buf canonical = { 0 }, why = { 0 };
	bool ok = settings_check(bytes_str(name), bytes_str(text), &canonical, &why);

	ok = wanted != NULL ? ok && bytes_is(buf_view(&canonical), wanted)
	                    : !ok && bytes_starts(buf_view(&why), bytes_str(name));
	buf_fini(&canonical);
	buf_fini(&why);
	return ok;
}

static bool host_refuses(const char *text, const char *start)
{
	struct buf why = { 0 };
	struct settings_list l;
	bool ok = !settings_list_parse_host(bytes_str(text), &l, &why) && bytes_starts(buf_view(&why), bytes_str(start));

	settings_list_fini(&l);
	buf_fini(&why);
	return ok;
}

static bool edits_to(const char *text, const char *name, const char *value, const char *wanted)
{
	struct buf out = { 0 };
	bool same;

	settings_list_edit(bytes_str(text), name, value, &out);
	same = bytes_is(buf_view(&out), wanted);
	buf_fini(&out);
	return same;
}

TEST(defaults_are_canonical_and_the_clusters_settings_live)
{
	for (enum setting id = 0; id < SETTINGS_N; id++) {
		const struct setting_info *s = settings_info(id);

		CHECK(s->family || settings_find(bytes_str(s->name)) == s);
		CHECK(s->family == (s->name[strlen(s->name) - 1] == '.'));
		CHECK(s->fallback == NULL || becomes(s->name, s->fallback, s->fallback));
		CHECK(s->scope == SETTING_OF_HOST || !s->restart);
	}
}

TEST(a_value_has_one_form_and_bounds)
{
	CHECK(becomes("split-hot", " 60 ", "1m"));
	CHECK(becomes("memory", "65536", "64K"));
	CHECK(becomes("memory", "65535", NULL));
	CHECK(becomes("memory", "99999999999999999999", NULL));
	CHECK(becomes("table-wait", "8001ms", NULL));
	CHECK(becomes("segment", "8193K", NULL));
	CHECK(becomes("audit-all", "TRUE", "on"));
	CHECK(becomes("audit-all", "0", "off"));
	CHECK(becomes("audit-all", "", NULL));
	CHECK(becomes("log-level", "loud", NULL));
	CHECK(becomes("listen", "[::1]:0", "[::1]:0"));
	CHECK(becomes("tls-listen", "[::1]:0", NULL));
	CHECK(becomes("tls-cert", "cert.pem", NULL));
	CHECK(becomes("peer.eu-west-1", "one\nversion = 9", NULL));
	CHECK(settings_find(BYTES_LIT("peer.")) == NULL);
}

TEST(a_mistake_of_a_host_is_named_by_its_line)
{
	CHECK(host_refuses("\r\n# one\r\nmemroy = 1G", "line 3: unknown setting \"memroy\" (did you mean memory?)"));
	CHECK(host_refuses("memory 1G\nmemory 2G", "line 2: memory is set twice"));
	CHECK(host_refuses("memory = # later", "line 1: memory: the value is missing"));
	CHECK(host_refuses("audit-all on", "line 1: audit-all is a setting of the whole cluster"));
	CHECK(host_refuses("any-key on", "line 1: --any-key is never stored"));
	CHECK(host_refuses("= 1", "line 1: not of the form"));
}

TEST(a_list_keeps_the_names_of_later_versions)
{
	const struct bytes text = BYTES_LIT("version = 7\naudit-all = on\nlater = a # b\n");
	struct buf why = { 0 }, again = { 0 };
	struct settings_list l;

	CHECK(settings_list_parse(text, &l, &why));
	CHECK_INT(l.version, 7);
	settings_list_print(&l, &again);
	CHECK(bytes_eq(buf_view(&again), text));
	settings_list_fini(&l);
	buf_fini(&again);
}

TEST(an_edit_keeps_comments_and_other_lines)
{
	CHECK(edits_to("# a\r\nmemory=1G  # b\r\nwrong", "memory", "2G", "# a\nmemory = 2G  # b\nwrong\n"));
	CHECK(edits_to("lock 1s\nlease 1s\nlock 2s\n", "lock", NULL, "lease 1s\n"));
	CHECK(edits_to("", "tls-key", "/a #b", "tls-key = \"/a #b\"\n"));
}

CHECK_MAIN(X(defaults_are_canonical_and_the_clusters_settings_live) X(a_value_has_one_form_and_bounds)
           X(a_mistake_of_a_host_is_named_by_its_line) X(a_list_keeps_the_names_of_later_versions)
           X(an_edit_keeps_comments_and_other_lines))
