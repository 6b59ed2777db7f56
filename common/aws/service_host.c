#include "aws/service_host.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "aws/service_url.h"
#include "base/mem.h"
#include "base/text.h"

struct partition {
	const char *regions; /* how their names begin */
	const char *domain, *dual_stack_domain;
	bool streams_with_dash; /* with dual stack, the host of Streams is streams-dynamodb */
	bool always_fips;       /* the usual hosts of all but S3 are those of FIPS */
};

/* clang-format off */
static const struct partition partitions[] = {
	{ "cn-",      "amazonaws.com.cn", "api.amazonwebservices.com.cn", true,  false },
	{ "us-gov-",  "amazonaws.com",    "api.aws",                      true,  true },
	{ "eusc-",    "amazonaws.eu",     "api.amazonwebservices.eu",     false, false },
	{ "us-iso-",  "c2s.ic.gov",       "api.aws.ic.gov",               false, false },
	{ "us-isob-", "sc2s.sgov.gov",    "api.aws.scloud",               false, false },
	{ "eu-isoe-", "cloud.adc-e.uk",   "api.cloud-aws.adc-e.uk",       false, false },
	{ "us-isof-", "csp.hci.ic.gov",   "api.aws.hci.ic.gov",           false, false },
	{ "",         "amazonaws.com",    "api.aws",                      true,  false },
};
/* clang-format on */

static const struct partition *partition_of(struct bytes region)
{
	const struct partition *p = partitions;

	while (p->regions[0] != '\0' && !bytes_starts(region, bytes_str(p->regions)))
		p++;
	return p;
}

enum service service_host_of_target(const char *target)
{
	if (bytes_starts(bytes_str(target), BYTES_LIT("DynamoDBStreams_")))
		return SERVICE_STREAMS;
	return strcmp(target, "DynamoDB_20120810.SearchVectors") == 0 ? SERVICE_SEARCH : SERVICE_DYNAMODB;
}

struct service_protocol service_host_protocol(const char *target)
{
	if (bytes_starts(bytes_str(target), BYTES_LIT(SERVICE_HOST_SCALING_TARGET)))
		return (struct service_protocol){ "application-autoscaling", "application/x-amz-json-1.1" };
	return (struct service_protocol){ "dynamodb", "application/x-amz-json-1.0" };
}

char *service_host_url(enum service service, const char *region, struct service_variant v)
{
	static const char *const names[] = { [SERVICE_DYNAMODB] = "dynamodb",
		                             [SERVICE_STREAMS] = "streams.dynamodb",
		                             [SERVICE_SEARCH] = "search-dynamodb",
		                             [SERVICE_STS] = "sts" };
	const struct partition *p = partition_of(bytes_str(region));

	if (service == SERVICE_S3)
		return mem_fmt("https://s3%s%s.%s.%s", v.fips ? "-fips" : "", v.dual_stack ? ".dualstack" : "", region,
		               p->domain);
	return mem_fmt("https://%s%s.%s.%s",
	               service == SERVICE_STREAMS && v.dual_stack && p->streams_with_dash ? "streams-dynamodb"
	                                                                                  : names[service],
	               v.fips && (v.dual_stack || !p->always_fips) ? "-fips" : "", region,
	               v.dual_stack ? p->dual_stack_domain : p->domain);
}

/* Does this label, before that of the region, stand for DynamoDB? */
static bool is_service_label(struct bytes label, bool *fips)
{
	static const char *const labels[] = { "dynamodb", "streams-dynamodb", "search-dynamodb", "ddb", "search-ddb" };
	struct bytes end = BYTES_LIT("-fips");

	*fips = label.n > end.n && bytes_eq((struct bytes){ label.p + label.n - end.n, end.n }, end);
	label.n -= *fips ? end.n : 0;
	return bytes_among(label, labels, ARRAY_LEN(labels));
}

/* rest: REGION[.vpce].DOMAIN */
static char *read_region(struct bytes rest, bool *dual_stack)
{
	struct bytes region = text_take_until(&rest, '.');
	const struct partition *p = partition_of(region);

	if (bytes_starts(rest, BYTES_LIT("vpce.")))
		text_take_until(&rest, '.');
	*dual_stack = bytes_is(rest, p->dual_stack_domain);
	/* A bucket may be called dynamodb: its host has s3 in the place of the region. */
	if (region.n == 0 || !isdigit(region.p[region.n - 1]) || bytes_starts(region, BYTES_LIT("s3")))
		return NULL;
	return *dual_stack || bytes_is(rest, p->domain) ? mem_copy(region.p, region.n) : NULL;
}

char *service_host_region(const char *host, struct service_variant *variant)
{
	char *name = mem_str(host), *region = NULL;
	struct bytes rest = bytes_str(name);
	struct service_variant v = { 0 };

	for (char *c = name; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
	rest.n -= rest.n > 0 && rest.p[rest.n - 1] == '.';
	while (region == NULL && rest.n > 0)
		if (is_service_label(text_take_until(&rest, '.'), &v.fips))
			region = read_region(rest, &v.dual_stack);
	if (region != NULL && variant != NULL)
		*variant = v;
	free(name);
	return region;
}

bool service_host_is_aws(const char *host)
{
	char *region = service_host_region(host, NULL);
	bool is = region != NULL;

	free(region);
	return is;
}

char *service_host_beside(const char *url, enum service service)
{
	struct service_variant variant;
	struct service_url at;
	char *region = service_url_init(&at, url) ? service_host_region(at.host, &variant) : NULL;
	char *beside = region != NULL ? service_host_url(service, region, variant) : NULL;

	service_url_fini(&at);
	free(region);
	return beside;
}
