/*
 * log_file: a file that is the standard error of daemons in the background.  Several processes may share it.
 * Beyond LOG_FILE_BYTES_MAX it is rotated: it replaces PATH.1, and a new file begins.
 */
#ifndef COMMON_BASE_LOG_FILE_H
#define COMMON_BASE_LOG_FILE_H

#define LOG_FILE_BYTES_MAX (16 << 20)
#define LOG_FILE_ENV "DDB_LOG_FILE" /* the path, for the programs that inherit the file */

bool log_file_open(const char *path); /* appends standard output and error to it from now on; false with errno */
const char *log_file_path(void);      /* NULL: there is none, or the path was inherited without the file */
/* Before a write: rotate the file if it is due, and make it again if it or its directory is gone.  Logs nothing. */
void log_file_follow(const char *path);
bool log_file_is_stderr(int fd); /* do both lead to the same file, pipe, socket or terminal? */

#endif
