#include "net/net_tcp.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>

/* The beginning of struct tcp_info of Linux 4.18.  C libraries declare less of it. */
struct tcp_counts {
	uint8_t state, ca_state, retransmits, probes, backoff;
	uint32_t unused1[4];
	uint32_t unacked, sacked, lost, retrans;
	uint32_t unused2[7];
	uint32_t rtt;
	uint32_t unused3[21];
	uint32_t data_segs_out;
	uint32_t unused4[8];
	uint32_t delivered;
};

static_assert(offsetof(struct tcp_counts, rtt) == 68 && offsetof(struct tcp_counts, data_segs_out) == 156 &&
                      offsetof(struct tcp_counts, delivered) == 192,
              "the kernel's layout");

/*
 * A packet is lost if it was sent, has not arrived, and is not on its way.  The count of retransmissions would be
 * wrong in two ways.  It has the needless ones, which a busy machine causes, and lacks packets that the sending host
 * has dropped.
 * What a broken link swallows must not make it lossy once it is mended.  So nothing is counted while TCP waits for a
 * timeout.
 */
struct net_tcp net_tcp_read(int fd)
{
	struct tcp_counts k = { 0 };
	socklen_t n = sizeof k;

	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &k, &n) != 0)
		return (struct net_tcp){ 0 };
	return (struct net_tcp){
		.rtt_us = k.rtt,
		.retransmits = k.retransmits > 0,
		.counts = n == sizeof k && k.retransmits == 0 && k.backoff == 0,
		.sent = k.data_segs_out,
		.lost = k.data_segs_out - k.delivered - (k.unacked - k.sacked - k.lost + k.retrans),
	};
}

/* Both families have their port in the same place. */
bool net_tcp_is_local(int fd)
{
	struct sockaddr_in6 own = { 0 }, other = { 0 };
	socklen_t own_n = sizeof own, other_n = sizeof other;

	if (getsockname(fd, (struct sockaddr *)&own, &own_n) != 0 ||
	    getpeername(fd, (struct sockaddr *)&other, &other_n) != 0)
		return false;
	other.sin6_port = own.sin6_port;
	return memcmp(&own, &other, sizeof own) == 0;
}
