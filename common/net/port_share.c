#include "net/port_share.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

union control {
	struct cmsghdr head;
	char bytes[CMSG_SPACE(sizeof(int))];
};

int port_share_board_new(void)
{
	int fd = memfd_create("ddb-routers", MFD_CLOEXEC);

	if (fd < 0 || ftruncate(fd, sizeof(struct port_share_board)) == 0)
		return fd;
	close(fd);
	return -1;
}

struct port_share_board *port_share_board_open(int fd)
{
	void *p = mmap(NULL, sizeof(struct port_share_board), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

	return p != MAP_FAILED ? p : NULL;
}

void port_share_board_close(struct port_share_board *b)
{
	if (b != NULL)
		munmap(b, sizeof *b);
}

bool port_share_send(int channel, struct port_share_msg m)
{
	uint32_t words[] = { m.type, m.value };
	struct iovec v = { words, sizeof words };
	struct msghdr h = { .msg_iov = &v, .msg_iovlen = 1 };
	union control c = { .bytes = { 0 } };

	if (m.fd >= 0) {
		c.head.cmsg_len = CMSG_LEN(sizeof m.fd);
		c.head.cmsg_level = SOL_SOCKET;
		c.head.cmsg_type = SCM_RIGHTS;
		memcpy(c.bytes + CMSG_LEN(0), &m.fd, sizeof m.fd);
		h.msg_control = &c;
		h.msg_controllen = sizeof c;
	}
	return sendmsg(channel, &h, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
}

bool port_share_receive(int channel, struct port_share_msg *m)
{
	uint32_t words[2] = { 0 };
	struct iovec v = { words, sizeof words };
	union control c;
	struct msghdr h = { .msg_iov = &v, .msg_iovlen = 1, .msg_control = &c, .msg_controllen = sizeof c };
	ssize_t n = recvmsg(channel, &h, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);

	if (n == 0)
		errno = EPIPE;
	if (n <= 0)
		return false;
	*m = (struct port_share_msg){ words[0], words[1], -1 };
	if (CMSG_FIRSTHDR(&h) != NULL && c.head.cmsg_type == SCM_RIGHTS && c.head.cmsg_len >= CMSG_LEN(sizeof m->fd))
		memcpy(&m->fd, c.bytes + CMSG_LEN(0), sizeof m->fd);
	return true;
}
