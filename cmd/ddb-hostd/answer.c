#include "answer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "access/access_seal.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "calls/rpc_admin.h"
#include "crypto/sealed_file.h"
#include "home/home.h"
#include "home/host_cert.h"
#include "join/join_file.h"
#include "join/join_token.h"
#include "settings/copy/settings_level.h"
#include "settings/settings_msg.h"

#define REQUEST_MS 2000
#define SEND_MS 10000
#define PATIENCE_MS 1000 /* for an active autoadmin; the client asks again */
#define FILE_BYTES_MAX ((size_t)1 << 20)
#define NO_AUTOADMIN "no autoadmin is active; the cluster needs most of its zones for that"

/* One request to join.  What the answer points to lives here. */
struct admitting {
	const struct hostd *h;
	struct join_token_ends ends;
	struct msg_admit request;
	bool encrypts; /* the new host has a host key */
	struct msg_admitted answer;
	struct cluster cluster;
	struct rpc *rpc;
	uint8_t proof[JOIN_TOKEN_PROOF_BYTES];
	struct buf text, said, file, authority, authority_key, credentials, access_key;
};

/* Returns false. */
static bool refuse(struct admitting *d, enum result r, const char *text)
{
	d->answer.result = (uint16_t)r;
	d->answer.text = bytes_str(text);
	return false;
}

static bool read_file(struct admitting *d, const char *name, struct buf *out)
{
	char *path = mem_fmt("%s/%s", d->h->home, name);
	struct buf why = { 0 };
	bool ok;

	buf_init(out, FILE_BYTES_MAX);
	ok = sealed_file_read(path, out, &why) == 1;
	if (!ok && errno == ENOKEY) {
		log_err("%.*s", BYTES_ARG(why)); /* the key command is not for other hosts to see */
		buf_fmt(&d->text, "the host that was asked cannot decrypt its %s; its log says why", name);
	} else if (!ok) {
		buf_fmt(&d->text, "the host that was asked cannot read %s: %m", name);
	}
	if (!ok) {
		d->answer.result = RESULT_UNAVAILABLE;
		d->answer.text = buf_view(&d->text);
	}
	buf_fini(&why);
	free(path);
	return ok;
}

/* *body is valid until the next call. */
static bool ask_autoadmin(struct admitting *d, struct admin_request request, struct bytes *body)
{
	const struct rpc_admin q = { .request = request, .patience_ms = PATIENCE_MS };
	struct msg_admin_done m;
	enum result r = rpc_admin_call(d->rpc, &d->cluster, &q, &d->said, &m);

	*body = m.body;
	if (r == RESULT_OK)
		return true;
	refuse(d, r, NO_AUTOADMIN);
	if (m.text.n > 0)
		d->answer.text = m.text;
	return false;
}

/* The first host registers its token just before it marks its home as started. */
static bool reach_cluster(struct admitting *d)
{
	if (!home_has(d->h->home, "started") || cluster_load(d->h->home, &d->cluster) != 0)
		return refuse(d, RESULT_NOT_READY, "that host is still starting");
	d->rpc = rpc_open(d->h->home, &d->cluster);
	return true;
}

static bool check_token(struct admitting *d)
{
	struct bytes list, part;
	struct msg_token t;

	if (!ask_autoadmin(d, admin_tokens(d->request.token), &list))
		return false;
	if (!msg_list_next(&list, &part) || !admin_tokens_answer(part, &t) ||
	    !join_token_is_signed(t.verifier, &d->ends, d->request.signature))
		return refuse(
			d, RESULT_ACCESS_DENIED,
			"the cluster does not know this token or secret; `ddb token` on one of its hosts makes one");
	join_token_prove(t.verifier, &d->ends, d->proof);
	d->answer.proof = (struct bytes){ d->proof, sizeof d->proof };
	return true;
}

static bool check_level(struct admitting *d)
{
	if (d->request.level >= d->cluster.level)
		return true;
	buf_fmt(&d->text,
	        "the cluster is at format level %u, and this version of ddb supports only %u; upgrade it first",
	        d->cluster.level, d->request.level);
	d->answer.result = RESULT_NOT_SUPPORTED;
	d->answer.text = buf_view(&d->text);
	return false;
}

static bool allow_key(struct admitting *d)
{
	enum result r = settings_level_reach(d->rpc, &d->cluster, PATIENCE_MS);

	if (r == RESULT_NOT_SUPPORTED)
		return refuse(d, r,
		              "the cluster's format level does not allow encryption; first run `ddb upgrade finish` on "
		              "one of its hosts");
	if (r != RESULT_OK)
		return refuse(d, RESULT_UNAVAILABLE, NO_AUTOADMIN);
	if (d->cluster.level < FORMAT_LEVEL_ENCRYPTION)
		d->cluster.level = FORMAT_LEVEL_ENCRYPTION;
	return true;
}

/* The catalogue is asked, because this host's copy may lag.  An earlier autoadmin has no settings. */
static bool allow_no_key(struct admitting *d)
{
	const struct rpc_admin q = { .request = admin_settings(NULL),
		                     .patience_ms = PATIENCE_MS,
		                     .retry_unavailable = true };
	struct settings_doc doc = { 0 };
	struct msg_admin_done m;
	enum result r = rpc_admin_call(d->rpc, &d->cluster, &q, &d->said, &m);
	bool demands = r == RESULT_OK && settings_msg_get_doc(m.body, &doc) && settings_msg_demands_key(&doc);

	settings_msg_fini(&doc);
	if (demands)
		return refuse(
			d, RESULT_NOT_SUPPORTED,
			"the cluster demands encryption; make a key with `ddb encrypt new-key FILE`, and join with "
			"--encryption-key FILE; the token is not used up");
	return r == RESULT_OK || r == RESULT_UNKNOWN_VERB || refuse(d, RESULT_UNAVAILABLE, NO_AUTOADMIN);
}

/* The files are read first, so that no host is admitted that could not get them. */
static bool admit(struct admitting *d)
{
	const struct msg_host host = { .name = d->request.name,
		                       .zone = d->request.zone,
		                       .addr = d->request.addr,
		                       .key = { d->ends.client, sizeof d->ends.client } };
	struct bytes list;
	bool ok;

	ok = read_file(d, HOST_CERT_AUTHORITY_KEY, &d->authority_key) && read_file(d, "credentials", &d->credentials) &&
	     read_file(d, ACCESS_SEAL_FILE, &d->access_key) &&
	     ask_autoadmin(d, admin_host_add(d->request.token, &host), &list);
	if (!ok)
		return false;
	join_file_update(d->h->home, d->h->key, list); /* so that the new host finds this one open at once */
	cluster_print(&d->cluster, &d->file);
	d->answer.list = list;
	d->answer.cluster = buf_view(&d->file);
	d->answer.authority_key = buf_view(&d->authority_key);
	d->answer.credentials = buf_view(&d->credentials);
	d->answer.access_key = buf_view(&d->access_key);
	return true;
}

static void free_admission(struct admitting *d)
{
	struct buf *all[] = { &d->text,          &d->said,        &d->file,      &d->authority,
		              &d->authority_key, &d->credentials, &d->access_key };

	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		text_forget(all[i]);
	rpc_close(d->rpc);
	cluster_fini(&d->cluster);
}

static bool read_request(struct admitting *d, unsigned type, struct bytes body)
{
	d->encrypts = type == MSG_admit_encrypting;
	return join_link_get_admit(type, body, &d->request) && join_token_is_id(d->request.token);
}

static void answer_admit(const struct hostd *h, const struct join_link *l, unsigned type, struct bytes body,
                         const char *from, struct buf *out)
{
	struct admitting d = { .h = h };

	memcpy(d.ends.server, h->key, sizeof d.ends.server);
	memcpy(d.ends.client, l->peer, sizeof d.ends.client);
	if (!read_request(&d, type, body))
		refuse(&d, RESULT_NOT_SUPPORTED, "that host does not understand the request; use its version of ddb");
	else if (read_file(&d, HOST_CERT_AUTHORITY, &d.authority) && reach_cluster(&d) && check_token(&d) &&
	         check_level(&d) && (d.encrypts ? allow_key(&d) : allow_no_key(&d)) && admit(&d))
		log_info("%s was admitted with token %.*s", from, BYTES_ARG(d.request.token));
	metrics_add(d.answer.result == RESULT_OK ? &h->stats->admitted : &h->stats->refused, 1);
	/* Whoever has no token must not be able to fill the log. */
	if (d.answer.result != RESULT_OK)
		(d.answer.proof.n > 0 ? log_info : log_debug)("%s was not admitted: %.*s", from,
		                                              BYTES_ARG(d.answer.text));
	d.answer.authority = buf_view(&d.authority);
	msg_put_admitted(out, &d.answer, MSG_VERSION);
	free_admission(&d);
}

static void answer_hosts(const struct hostd *h, const struct join_link *l, struct buf *out)
{
	struct msg_hosts_told m = { 0 };
	struct msg_host_list list;
	struct buf raw;

	join_file_read(h->home, &raw, &list);
	m.version = list.version;
	if (join_list_has(list.hosts, l->peer))
		m.list = buf_view(&raw);
	msg_put_hosts_told(out, &m, MSG_VERSION);
	buf_fini(&raw);
}

void answer_connection(const struct hostd *h, int fd, const char *from, atomic_flag *claimed)
{
	struct buf out = { 0 };
	struct join_link l;
	struct bytes body;
	unsigned type = 0;
	bool ok = join_link_accept(&l, h->tls, fd) &&
	          join_link_receive(&l, JOIN_LINK_REQUEST_BYTES_MAX, REQUEST_MS, &type, &body) &&
	          !atomic_flag_test_and_set(claimed);

	if (ok && type == MSG_hosts_ask)
		answer_hosts(h, &l, &out);
	else if (ok)
		answer_admit(h, &l, type, body, from, &out);
	if (!ok || !join_link_send(&l, type == MSG_hosts_ask ? MSG_hosts_told : MSG_admitted, buf_view(&out), SEND_MS))
		log_debug("%s: %s", from, l.why);
	text_forget(&out);
	join_link_close(&l);
}
