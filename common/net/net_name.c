#include "net/net_name.h"

#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/signals.h"

struct lookup { /* shared by the loop and a thread; the last to let go frees it */
	atomic_int holders;
	int error; /* of getaddrinfo */
	struct sockaddr_storage sock;
	socklen_t sock_n;
	char host[];
};

struct net_name {
	struct net_name *next;
	char *host;
	struct sockaddr_storage sock;
	socklen_t sock_n; /* 0: no look-up has succeeded */
	int error;        /* of the last one */
	struct lookup *pending;
	uint64_t began_ms, fresh_until_ms;
};

static void let_go(struct lookup *l)
{
	if (l != NULL && atomic_fetch_sub(&l->holders, 1) == 1)
		free(l);
}

static void *look_up(void *arg)
{
	struct lookup *l = arg;

	l->error = net_addr_look_up(l->host, &l->sock, &l->sock_n);
	let_go(l);
	return NULL;
}

/* The thread must not take the signals of the process. */
static struct lookup *begin(const char *host)
{
	struct lookup *l = mem_new(sizeof *l + strlen(host) + 1);
	pthread_t thread;

	strcpy(l->host, host);
	atomic_init(&l->holders, 2);
	if (signals_start_thread(&thread, NULL, 0, look_up, l)) {
		pthread_detach(thread);
	} else {
		l->error = EAI_AGAIN;
		atomic_store(&l->holders, 1);
	}
	return l;
}

static void collect(struct net_name *name, uint64_t now_ms)
{
	struct lookup *l = name->pending;

	if (l == NULL || atomic_load(&l->holders) > 1)
		return;
	name->error = l->error;
	if (l->error == 0) {
		name->sock = l->sock;
		name->sock_n = l->sock_n;
	}
	name->fresh_until_ms = now_ms + NET_NAME_FRESH_MS;
	name->pending = NULL;
	let_go(l);
}

static void forget_first(struct net_name **list)
{
	struct net_name *name = *list;

	*list = name->next;
	let_go(name->pending);
	free(name->host);
	free(name);
}

static struct net_name *entry_of(struct net_name **list, const char *host, uint64_t now_ms)
{
	while (*list != NULL && strcmp((*list)->host, host) != 0)
		if (now_ms > (*list)->began_ms + NET_NAME_UNUSED_MS)
			forget_first(list);
		else
			list = &(*list)->next;
	if (*list == NULL) {
		*list = mem_new(sizeof **list);
		(*list)->host = mem_str(host);
	}
	return *list;
}

enum net_name_result net_name_find(struct net_name **list, struct net_addr *a, uint64_t now_ms, const char **why)
{
	struct net_name *name = entry_of(list, a->host, now_ms);

	collect(name, now_ms);
	if (name->pending == NULL && now_ms >= name->fresh_until_ms) {
		name->pending = begin(name->host);
		name->began_ms = now_ms;
	}
	if (name->pending != NULL && now_ms < name->began_ms + NET_NAME_WAIT_MS)
		return NET_NAME_PENDING;
	if (name->sock_n == 0) {
		*why = name->error != 0 ? gai_strerror(name->error) : "the name server has not answered yet";
		return NET_NAME_UNKNOWN;
	}
	net_addr_place(a, &name->sock, name->sock_n);
	return NET_NAME_KNOWN;
}

void net_name_free(struct net_name *list)
{
	while (list != NULL)
		forget_first(&list);
}
