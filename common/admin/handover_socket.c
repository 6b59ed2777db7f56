#include "admin/handover_socket.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "os/unix_socket.h"

#define TRIAL 't'
#define EXECUTE 'x'
#define REQUEST_S_MAX 1
#define ANSWER_S_MAX 60
#define WHY_BYTES_MAX 2000
#define BACKLOG 4

static char *socket_path(const char *home, bool all)
{
	return mem_fmt("%s/run/%s", home, all ? "handover-all.sock" : "handover.sock");
}

static void limit_receiving(int fd, time_t seconds)
{
	const struct timeval limit = { .tv_sec = seconds };

	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
}

int handover_socket_listen(const char *home, bool all)
{
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	char *path = socket_path(home, all);

	unlink(path);
	if (fd < 0 || unix_socket_bind(fd, path) != 0 || listen(fd, BACKLOG) != 0) {
		log_warn("%s: %m; `ddb deploy` cannot replace this supervisor", path);
		if (fd >= 0)
			close(fd);
		fd = -1;
	}
	free(path);
	return fd;
}

void handover_socket_close(int listener, const char *home, bool all)
{
	char *path = socket_path(home, all);

	if (listener >= 0) {
		unlink(path);
		close(listener);
	}
	free(path);
}

bool handover_socket_accept(int listener, struct handover_request *q)
{
	char packet[1 + sizeof q->dir] = "";
	struct ucred peer;

	q->fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
	if (q->fd < 0)
		return false;
	limit_receiving(q->fd, REQUEST_S_MAX);
	if (getsockopt(q->fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof peer }) != 0 ||
	    peer.uid != geteuid() || recv(q->fd, packet, sizeof packet - 1, 0) < 2 ||
	    (packet[0] != TRIAL && packet[0] != EXECUTE) || packet[1] != '/') {
		handover_socket_answer(q->fd, HANDOVER_REFUSED,
		                       BYTES_LIT("the request is malformed, or of another user"));
		return false;
	}
	q->trial = packet[0] == TRIAL;
	memcpy(q->dir, packet + 1, sizeof q->dir);
	return true;
}

void handover_socket_answer(int fd, enum handover_answer a, struct bytes why)
{
	struct buf packet = { 0 };

	buf_u8(&packet, (uint8_t)a);
	buf_bytes(&packet, (struct bytes){ why.p, why.n < WHY_BYTES_MAX ? why.n : WHY_BYTES_MAX });
	send(fd, packet.p, packet.n, MSG_NOSIGNAL | MSG_DONTWAIT);
	buf_fini(&packet);
	close(fd);
}

static enum handover_answer exchange(int fd, const char *request, struct buf *why)
{
	char packet[1 + WHY_BYTES_MAX];
	ssize_t n;

	limit_receiving(fd, ANSWER_S_MAX);
	n = send(fd, request, strlen(request), MSG_NOSIGNAL) > 0 ? recv(fd, packet, sizeof packet, 0) : -1;
	if (n < 1) {
		buf_str(why, "it has not responded; see its log, and `ddb status`");
		return HANDOVER_REFUSED;
	}
	buf_put(why, packet + 1, (size_t)n - 1);
	if (packet[0] == HANDOVER_DONE || packet[0] == HANDOVER_AGAIN || packet[0] == HANDOVER_UNABLE)
		return (enum handover_answer)packet[0];
	return HANDOVER_REFUSED;
}

enum handover_answer handover_socket_ask(const char *home, bool all, const char *dir, bool trial, struct buf *why)
{
	char *path = socket_path(home, all), *request = mem_fmt("%c%s", trial ? TRIAL : EXECUTE, dir);
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	enum handover_answer a;

	buf_clear(why);
	if (fd >= 0 && unix_socket_connect(fd, path) == 0) {
		a = exchange(fd, request, why);
	} else {
		a = errno == ENOENT || errno == ECONNREFUSED ? HANDOVER_NOBODY : HANDOVER_REFUSED;
		buf_fmt(why, "%s: %m", path);
	}
	if (fd >= 0)
		close(fd);
	free(request);
	free(path);
	return a;
}
