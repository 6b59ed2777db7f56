/*
 * template_sls: replaces the variables of the Serverless Framework, ${SOURCE:ADDRESS, FALLBACK...}.
 * Sources that are known: self, opt, env, param, sls, aws, file(PATH) and strToBool(TEXT).  Any variable can be given
 * as a parameter.  ${Name} and ${AWS::Region} are left for Fn::Sub.
 * Does not: run JavaScript, ask AWS.
 */
#ifndef DDB_TEMPLATE_TEMPLATE_SLS_H
#define DDB_TEMPLATE_TEMPLATE_SLS_H

#include "template/template_given.h"

#define TEMPLATE_SLS_FILES_MAX 256

struct template_sls {
	struct template_tree *tree;
	struct template_given *given;
	const struct template_node *root; /* what self is */
	struct buf *notes;

	/* private */
	struct template_member files[TEMPLATE_SLS_FILES_MAX]; /* path and content; NULL if it cannot be read */
	size_t files_n;
};

/* node, with all variables in it replaced. */
const struct template_node *template_sls_resolve(struct template_sls *s, const struct template_node *node);

#endif
