#include "os/endpoint.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/file.h"
#include "base/mem.h"
#include "base/opt.h"

#define LOCALHOST "localhost"

bool endpoint_parse(const char *text, struct endpoint *e)
{
	const char *host = strncmp(text, "tcp:", 4) == 0 ? text + 4 : text, *colon = strrchr(host, ':');
	size_t n = colon != NULL ? (size_t)(colon - host) : 0;
	uint64_t port;

	if (n == 0 || !opt_u64(colon + 1, &port) || port > 65535)
		return false;
	if (n > 2 && host[0] == '[' && host[n - 1] == ']') {
		host++;
		n -= 2;
	}
	if (n >= sizeof e->host)
		return false;
	memcpy(e->host, host, n);
	e->host[n] = '\0';
	e->port = (int)port;
	return true;
}

char *endpoint_text(const char *host, int port)
{
	return mem_fmt(strchr(host, ':') != NULL ? "[%s]:%d" : "%s:%d", host, port);
}

unsigned endpoint_parse_tls(const char *addr, struct endpoint *e)
{
	const char *slash = strchrnul(addr, '/');
	uint64_t n = 1;
	char *first;
	bool good;

	if (strncmp(addr, "tls:", 4) != 0)
		return 0;
	if (*slash == '/' && (slash[1] == '0' || !bytes_u64(bytes_str(slash + 1), ENDPOINT_SIBLINGS_MAX, &n) || n < 2))
		return 0;
	first = mem_fmt("%.*s", (int)(slash - addr), addr);
	good = endpoint_parse(first + 4, e);
	free(first);
	return good ? (unsigned)n : 0;
}

char *endpoint_sibling(const char *first, unsigned n)
{
	size_t stem = strlen(first) - (file_has_ending(first, ".sock") ? strlen(".sock") : 0);

	if (n == 1)
		return mem_str(first);
	return mem_fmt("%.*s%c%u%s", (int)stem, first, strncmp(first, "unix:", 5) == 0 ? '-' : '/', n, first + stem);
}

socklen_t endpoint_addr(const struct endpoint *e, struct sockaddr_storage *out)
{
	struct sockaddr_in *four = (struct sockaddr_in *)out;
	struct sockaddr_in6 *six = (struct sockaddr_in6 *)out;

	*out = (struct sockaddr_storage){ 0 };
	if (inet_pton(AF_INET, strcmp(e->host, LOCALHOST) == 0 ? "127.0.0.1" : e->host, &four->sin_addr) == 1) {
		four->sin_family = AF_INET;
		four->sin_port = htons((uint16_t)e->port);
		return sizeof *four;
	}
	if (inet_pton(AF_INET6, e->host, &six->sin6_addr) == 1) {
		six->sin6_family = AF_INET6;
		six->sin6_port = htons((uint16_t)e->port);
		return sizeof *six;
	}
	return 0;
}

bool endpoint_is_address(const char *host)
{
	struct in6_addr any;

	return inet_pton(AF_INET, host, &any) == 1 || inet_pton(AF_INET6, host, &any) == 1;
}

bool endpoint_is_loopback(const char *host)
{
	size_t n = strlen(host), last = sizeof LOCALHOST - 1;
	struct in6_addr six;
	struct in_addr four;

	if (inet_pton(AF_INET, host, &four) == 1)
		return ntohl(four.s_addr) >> 24 == 127;
	if (inet_pton(AF_INET6, host, &six) == 1)
		return IN6_IS_ADDR_LOOPBACK(&six);
	return n >= last && strcasecmp(host + n - last, LOCALHOST) == 0 && (n == last || host[n - last - 1] == '.');
}

const char *endpoint_local(const char *host)
{
	struct in6_addr six;

	if (strcmp(host, "0.0.0.0") == 0 || strcmp(host, LOCALHOST) == 0)
		return "127.0.0.1";
	return inet_pton(AF_INET6, host, &six) == 1 && IN6_IS_ADDR_UNSPECIFIED(&six) ? "127.0.0.1" : host;
}
