#include "config/config_bucket.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "home/home.h"
#include "provider/service_config.h"

/* --- the key */

static void export_variable(const char *name, struct bytes value)
{
	char *text = mem_copy(value.p, value.n);

	setenv(name, text, 1);
	free(text);
}

void config_bucket_use_key(const struct cred_key *k)
{
	export_variable("AWS_ACCESS_KEY_ID", k->id);
	export_variable("AWS_SECRET_ACCESS_KEY", k->secret);
	unsetenv("AWS_SESSION_TOKEN");
	unsetenv("AWS_SECURITY_TOKEN");
}

static bool has_source_of_key(const struct cluster_archive *a)
{
	return a->role != NULL || a->profile != NULL || profile_named() != NULL || cred_is_in_env(NULL) ||
	       profile_has(NULL, "aws_access_key_id") || profile_has(NULL, "role_arn") ||
	       profile_has(NULL, "credential_process");
}

/* False if the line does not end with a newline. */
static bool ask_line(const char *prompt, int cancel, struct buf *out)
{
	int c;

	fputs(prompt, stderr);
	while ((c = getchar()) != EOF && c != '\n' && c != cancel)
		buf_u8(out, (uint8_t)c);
	return c == '\n' && !out->over;
}

/* ^C ends the line instead of the process, so that the echo always comes back. */
static bool ask_hidden(const char *prompt, struct buf *out)
{
	struct termios before, hidden;
	bool ok;

	if (tcgetattr(STDIN_FILENO, &before) != 0)
		return false;
	hidden = before;
	hidden.c_lflag &= ~(tcflag_t)(ECHO | ISIG);
	hidden.c_cc[VEOL] = before.c_cc[VINTR];
	ok = tcsetattr(STDIN_FILENO, TCSANOW, &hidden) == 0 && ask_line(prompt, before.c_cc[VINTR], out);
	tcsetattr(STDIN_FILENO, TCSANOW, &before);
	fputc('\n', stderr);
	return ok;
}

int config_bucket_ask_key(const struct cluster_archive *a)
{
	struct buf id = { .max = CRED_ID_BYTES_MAX }, secret = { .max = CRED_SECRET_BYTES_MAX };
	struct cred *key = NULL;
	int code = 0;

	if (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO) || has_source_of_key(a))
		return 0;
	if (ask_line("Access key id for the bucket: ", EOF, &id) && ask_hidden("Secret access key: ", &secret))
		key = cred_of((struct cred_key){ .profile = BYTES_LIT("default"),
		                                 .id = text_trim(buf_view(&id)),
		                                 .secret = text_trim(buf_view(&secret)) });
	if (key != NULL) {
		config_bucket_use_key(cred_first(key));
	} else {
		log_err("an access key needs an id and a secret, both without spaces; nothing was changed");
		code = DDB_EXIT_USAGE;
	}
	cred_free(key);
	text_forget(&secret);
	buf_fini(&id);
	return code;
}

/* --- the server */

static void add_word(struct buf *words, const char *name, const char *given, const char *found)
{
	if (given == NULL && found != NULL)
		buf_fmt(words, strchr(found, ' ') != NULL ? " %s \"%s\"" : " %s %s", name, found);
}

void config_bucket_complete(const char *home, const struct cluster_archive *a, struct buf *words)
{
	const struct service_config config = { .profile = a->profile };
	char *router = home_endpoint(home), *region = profile_region(a->profile),
	     *cacert = service_config_cacert(&config);
	char *endpoint = a->endpoint != NULL ? mem_str(a->endpoint) : service_config_url(&config, SERVICE_S3, router);

	add_word(words, "endpoint", a->endpoint, endpoint);
	if (strcmp(region, "us-east-1") != 0)
		add_word(words, "region", a->region, region);
	if (endpoint == NULL || !bytes_starts(bytes_str(endpoint), BYTES_LIT("http:")))
		add_word(words, "cacert", a->cacert, cacert);
	if (!a->path_style && profile_says(NULL, a->profile, "s3.addressing_style", "path"))
		buf_str(words, " path-style");
	free(endpoint);
	free(cacert);
	free(region);
	free(router);
}
