/* scaler: measures what the scalable targets consume, and makes the steps that target tracking asks for. */
#ifndef AUTOADMIN_SCALER_H
#define AUTOADMIN_SCALER_H

#include "base/metrics.h"
#include "env/autoadmin.h"
#include "proto/msg.h"

struct scaler {
	uint64_t minute_at, pass_at; /* the next of each */
	uint64_t unmeasured_until;   /* a router has said that it reports nothing to ddb-gac */
	struct metrics_count steps, failures;
};

void scaler_tick(struct autoadmin *a);
uint64_t scaler_sample_ms(const struct autoadmin *a);         /* how often it needs a sample */
void scaler_sample(struct autoadmin *a, struct bytes limits); /* takes an answer of ddb-gac: a list of `limit` */
void scaler_unmeasured_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
