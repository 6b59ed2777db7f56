/* checks_impl: the checks of the table, and how they add findings. */
#ifndef ADMIN_CHECKS_CHECKS_IMPL_H
#define ADMIN_CHECKS_CHECKS_IMPL_H

#include "status/status.h"

#define CHECKS_NAMES_MAX 8 /* of hosts or tables, in one text */
#define CHECKS_STARTING "the start is not over"
#define HELM "helm upgrade RELEASE CHART --reuse-values --set "

struct checks_about {
	enum checks_point point;
	enum checks_level level;
	const struct status_host *host; /* or NULL */
	char *command;                  /* or NULL; checks_add takes ownership */
	const char *kind;
	const struct status_process *process; /* of which the text speaks; or NULL */
	const char *topic;                    /* what it says of that; NULL: the format tells */
};

/*
 * Hosts with the same text and command share one finding.  So do the processes of one kind on a joined host, if they
 * have the same topic.
 */
void checks_add(struct status *s, struct checks_about about, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
#define ABOUT(which, ...) ((struct checks_about){ .point = CHECKS_##which, .level = __VA_ARGS__ })
#define TROUBLE_OF(p, which, its_kind) ABOUT(which, CHECKS_PROBLEM, .kind = (its_kind), .process = (p))

/* The command with the option for the home of h, or of this host if h is NULL.  To be freed. */
char *checks_command(const struct status *s, const struct status_host *h, const char *command);

/* checks_trouble.c */
const struct status_process *checks_process_of(const struct status *s, const char *node); /* or NULL */
void checks_processes(struct status *s);
void checks_control(struct status *s);
void checks_full_disks(struct status *s);
void checks_far_clocks(struct status *s);
void checks_stale_keys(struct status *s);
void checks_access(struct status *s);
void checks_settings(struct status *s);
void checks_hostd(struct status *s);
void checks_supervisors(struct status *s);
void checks_reported(struct status *s);
void checks_unheard(struct status *s);

/* checks_hosts.c */
void checks_zones(struct status *s);
void checks_boot(struct status *s);
void checks_version(struct status *s);
void checks_clocks(struct status *s);
void checks_files(struct status *s);
void checks_cores(struct status *s);
void checks_memory(struct status *s);
void checks_sync(struct status *s);
void checks_space(struct status *s);
void checks_tls(struct status *s);
void checks_encryption(struct status *s);
void checks_metrics(struct status *s);

/* checks_recovery.c */
void checks_agents(struct status *s);
void checks_archive(struct status *s);
void checks_recovery(struct status *s);
void checks_kit(struct status *s);
void checks_jobs(struct status *s);

/* checks_notes.c */
void checks_notes(struct status *s);

#endif
