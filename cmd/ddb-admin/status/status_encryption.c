/* The part of `ddb status` about encryption at rest.  A cluster that does not encrypt has none. */
#include <string.h>

#include "encrypt/census/encrypt_archive.h"
#include "encrypt/encrypt_home.h"
#include "settings/settings_file.h"
#include "status/status.h"

/* The regions of a home share their keys, so the others decide, too, whether one may go. */
void status_encryption_read(struct status *s, const struct rpc_fanout *asks, size_t n)
{
	struct home_regions all;

	if (!encrypt_census_is_needed(s->home, asks, n))
		return;
	encrypt_files_regions(s->home, &all);
	for (const struct home_region *r = all.v; r < all.v + all.n; r++)
		if (r->name == NULL || (s->cluster.region != NULL && strcmp(r->name, s->cluster.region) == 0))
			encrypt_census_add(&s->census, r, &s->cluster, &s->state, asks, n);
		else
			encrypt_census_ask(&s->census, r);
	home_region_fini(&all);
}

static void find_plain_hosts(struct status *s)
{
	for (const struct encrypt_census_host *h = s->census.hosts; h < s->census.hosts + s->census.hosts_n; h++)
		if (h->home == NULL && h->plain)
			status_trouble(
				s, "encryption",
				"the cluster demands encryption, but host %s does not encrypt; run `ddb encrypt on` "
				"there",
				h->name);
}

void status_encryption_find(struct status *s)
{
	struct buf why = { 0 };

	if (s->census.regions == 0)
		return;
	if (!encrypt_home_would_start(s->home, &s->source, &why))
		status_trouble(s, "encryption", "this host would not start again: %.*s", BYTES_ARG(why));
	buf_fini(&why);
	if (!settings_file_is_on(s->home, SETTING_ENCRYPTION))
		return;
	find_plain_hosts(s);
	if (encrypt_archive_lacks_key(s->home, &s->cluster))
		status_trouble(s, "encryption", ENCRYPT_ARCHIVE_NO_KEY, s->home);
}
