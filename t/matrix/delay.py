#!/usr/bin/env python3
"""delay.py MS OWN OTHER...: what this host sends from its address OWN to the others leaves eth0 so much later.

It prints a line when the delay has begun, and ends it at the end of its input.  Run it only in a test's network namespace.
Not every kernel has netem, so the packets pass through a TUN device, whose routes vanish with this process.
"""
import collections
import fcntl
import os
import select
import socket
import struct
import subprocess
import sys
import time

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
DEVICE = "delay"


def divert(own: str, others: list[str]) -> int:
    tun = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
    subprocess.run(["ip", "link", "set", DEVICE, "up"], check=True)
    for other in others:
        subprocess.run(["ip", "route", "add", other, "dev", DEVICE, "src", own], check=True)
    return tun


def forward(tun: int, seconds: float) -> None:
    out = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
    out.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"eth0")
    queue: collections.deque[tuple[float, bytes]] = collections.deque()
    while True:
        ready = select.select([tun, 0], [], [], max(0, queue[0][0] - time.monotonic()) if queue else None)[0]
        if 0 in ready:
            return
        if ready and (packet := os.read(tun, 65536))[0] >> 4 == 4:
            queue.append((time.monotonic() + seconds, packet))
        while queue and queue[0][0] <= time.monotonic():
            packet = queue.popleft()[1]
            out.sendto(packet, (socket.inet_ntoa(packet[16:20]), 0))


if __name__ == "__main__":
    device = divert(sys.argv[2], sys.argv[3:])
    print(flush=True)
    forward(device, int(sys.argv[1]) / 1000)
