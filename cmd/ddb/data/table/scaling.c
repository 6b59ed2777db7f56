#include "data/table/scaling.h"

#include "aws/service_host.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/scalable.h"
#include "json/json_member.h"

static struct scalable_key key_of(const struct data *d, const struct template_target *x)
{
	return (struct scalable_key){ bytes_str(d->table), bytes_str(x->index != NULL ? x->index : ""), x->write };
}

static void begin(struct data *d, const struct template_target *x)
{
	const struct scalable_key key = key_of(d, x);
	struct buf resource = { 0 };

	scalable_resource(&resource, &key);
	data_begin_bare(d);
	json_put_str(&d->w, "ServiceNamespace", "dynamodb");
	json_put_string(&d->w, "ResourceId", buf_view(&resource));
	json_put_str(&d->w, "ScalableDimension", scalable_dimension(x->index != NULL, x->write));
	buf_fini(&resource);
}

static bool call_scaling(struct data *d, const char *op, struct client_answer *a)
{
	json_write_object_end(&d->w);
	return client_call(d->client, op, buf_view(&d->body), a) == 200;
}

static bool register_target(struct data *d, const struct template_target *x, struct client_answer *a)
{
	static const char *const names[] = { "MinCapacity", "MaxCapacity", "SuspendedState" };
	struct bytes raw;

	begin(d, x);
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (json_member(bytes_str(x->settings), names[i], &raw))
			json_put_raw(&d->w, names[i], raw);
	return call_scaling(d, SERVICE_HOST_SCALING_TARGET "RegisterScalableTarget", a);
}

static bool put_policy(struct data *d, const struct template_target *x, struct client_answer *a)
{
	const struct scalable_key key = key_of(d, x);
	struct buf name = { 0 };

	if (x->policy_name != NULL)
		buf_str(&name, x->policy_name);
	else
		scalable_policy_name(&name, &key);
	begin(d, x);
	json_put_string(&d->w, "PolicyName", buf_view(&name));
	json_put_str(&d->w, "PolicyType", "TargetTrackingScaling");
	json_put_raw(&d->w, "TargetTrackingScalingPolicyConfiguration", bytes_str(x->policy));
	buf_fini(&name);
	return call_scaling(d, SERVICE_HOST_SCALING_TARGET "PutScalingPolicy", a);
}

void scaling_create(struct data *d, const struct template_table *of)
{
	struct client_answer a = { 0 };
	const char *hopeless = NULL; /* why no more is sent */

	if (client_is_aws(d->client))
		hopeless = "ddb does not set up auto scaling at AWS";
	for (size_t i = 0; i < of->targets_n; i++) {
		const struct template_target *x = &of->targets[i];
		bool registered;

		if (hopeless != NULL) {
			log_warn("%s: %s is left out: %s", d->table, x->where, hopeless);
			continue;
		}
		registered = register_target(d, x, &a);
		if (registered && (x->policy == NULL || put_policy(d, x, &a)))
			continue;
		log_warn("%s: %s %s: %s%s%s", d->table, x->where, registered ? "gets no policy" : "is left out", a.type,
		         a.type[0] != '\0' && a.message[0] != '\0' ? ": " : "", a.message);
		if (a.status == 0 || a.status >= 500) /* each further call would take all its retries */
			hopeless = "the server does not respond to auto scaling requests";
	}
	client_answer_fini(&a);
}
