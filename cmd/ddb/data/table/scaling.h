/* scaling: the auto scaling that a template gives a new table. */
#ifndef DDB_DATA_TABLE_SCALING_H
#define DDB_DATA_TABLE_SCALING_H

#include "remote/data.h"
#include "template/template.h"

/*
 * Register the targets and policies of `of` for the new table of d, whatever its name is.  A warning names each that
 * is left out: the table serves without them.  The table may still be CREATING.  d->answer stays as it is.
 */
void scaling_create(struct data *d, const struct template_table *of);

#endif
