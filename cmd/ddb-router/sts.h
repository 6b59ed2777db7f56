/*
 * sts: GetCallerIdentity of the AWS Security Token Service, by which Terraform and other tools learn the account's id.
 * Every access key is the root user of the one account.  Other actions are refused.
 * Source: the STS API reference; Smithy's specification of the protocol awsQuery.
 */
#ifndef ROUTER_STS_H
#define ROUTER_STS_H

#include "aws/sigv4.h"
#include "http/http.h"

/* Answer a request that is signed for sts.  signature: the result of checking it; why: the text of a failure. */
void sts_answer(struct http_req *http, enum sigv4_result signature, const char *why);

#endif
