/*
 * unix_socket: Unix sockets at paths of any length up to PATH_MAX, although an address holds only 108 bytes.
 * The caller makes the socket, of any type.  Functions return 0, or -1 with errno.
 */
#ifndef COMMON_OS_UNIX_SOCKET_H
#define COMMON_OS_UNIX_SOCKET_H

#define UNIX_SOCKET_NAME_MAX 80 /* of the last component of a path that does not fit an address; else ENAMETOOLONG */

int unix_socket_connect(int fd, const char *path);
/* The file gets mode 0600.  A socket on which nobody listens is replaced; any other file gives EADDRINUSE. */
int unix_socket_bind(int fd, const char *path);

#endif
