#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/out.h"
#include "base/text.h"
#include "client/client.h"
#include "grammar/command.h"
#include "remote/isolation.h"

#define BODY_BYTES_MAX ((size_t)16 << 20) /* as the API's own bound */
#define OPERATION_MAX 128

static int read_stdin(struct buf *b)
{
	ssize_t n;

	do {
		uint8_t *room = buf_room(b, 65536);

		if (room == NULL) {
			log_err("standard input: more than 16 MB, which is the limit for a request");
			return DDB_EXIT_USAGE;
		}
		n = read(STDIN_FILENO, room, 65536);
		if (n > 0)
			b->n += (size_t)n;
	} while (n > 0 || (n < 0 && errno == EINTR));
	if (n == 0)
		return 0;
	log_err("standard input: %m");
	return DDB_EXIT_IO;
}

static bool is_operation(const char *s)
{
	return text_is_word(bytes_str(s), "_.", OPERATION_MAX);
}

int call_run(int argc, char **argv)
{
	struct client_opts o = CLIENT_OPTS_INIT;
	bool once = false;
	const struct opt opts[] = {
		OPT_FLAG(0, "once", "do not retry", &once),
		CLIENT_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb call",
		.operands = "OPERATION [JSON | -]",
		.example = "ddb call DescribeTable '{\"TableName\": \"music\"}'",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 2,
	};
	int i = command_parse(&usage, argc, argv), code = 0;
	struct client_answer a = { 0 };
	struct client *c = NULL;
	struct buf body;

	if (!is_operation(argv[i]))
		opt_fail(&usage, "operation \"%s\": a name may contain only letters, digits, _ and .", argv[i]);
	buf_init(&body, BODY_BYTES_MAX + 65536);
	if (i + 1 == argc)
		buf_str(&body, "{}");
	else if (strcmp(argv[i + 1], "-") == 0)
		code = read_stdin(&body);
	else
		buf_str(&body, argv[i + 1]);
	if (code == 0)
		code = client_open(&o, &c);
	if (code == 0)
		isolation_check(c, &o);
	if (code == 0 && once)
		client_once(c);
	if (code == 0 && client_call(c, argv[i], buf_view(&body), &a) != 200) {
		code = client_fail(c, &a);
	} else if (code == 0) {
		buf_str(&a.body, "\n");
		code = out_write(buf_view(&a.body));
	}
	buf_fini(&body);
	client_answer_fini(&a);
	client_close(c);
	return code;
}
