/* ddb-archive bulk: the job that the agent starts for a bulk put. */
#include "bulk/bulk_put.h"
#include "cmd.h"
#include "timeline/timeline.h"

int cmd_bulk(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const char *id = NULL, *give_up = NULL;
	const struct opt opts[] = {
		OPT_STR(0, "record", "ID", "id of the bulk put: the text after the last / of its ARN", &id),
		OPT_LAST(0, "give-up", "WHY", NULL, &give_up),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive bulk",
		.what = "run or resume a bulk put that StartBulkPutItems has requested",
		.opts = opts,
	};
	struct job_state r = { .lock = -1 };
	struct archive a;
	int code;

	opt_parse(&usage, argc, argv);
	if (id == NULL || !job_state_is_id(id))
		opt_fail(&usage, "give --record ID, where ID is the text after the last / of the bulk put's ARN");
	code = timeline_open(&a, &o);
	if (code == 0)
		code = job_state_open(&a, JOB_STATE_BULK, id, &r);
	if (code == 0)
		code = r.is_done         ? job_state_result(&r)
		       : give_up != NULL ? job_state_give_up(&r, give_up)
		                         : bulk_put_run(&r, &o);
	job_state_close(&r);
	timeline_close(&a);
	return code;
}
