#include "check.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/run/blob.h"
#include "disk/run/manifest.h"
#include "disk/run/run.h"
#include "disk/run/run_sums.h"
#include "json/json.h"

struct checking {
	const char *path;
	uint64_t bytes_per_s;
	struct buf parts, keys;
	struct json_write part, key;
	uint64_t from, to; /* the damaged range being extended; to = 0: none */
};

static void end_part(struct checking *c)
{
	if (c->to == 0)
		return;
	json_write_array(&c->part);
	json_write_u64(&c->part, c->from);
	json_write_u64(&c->part, c->to);
	json_write_array_end(&c->part);
	c->to = 0;
}

/* Adjacent damaged ranges are merged. */
static void add_part(void *arg, uint64_t from, uint64_t to)
{
	struct checking *c = arg;

	if (c->to != from) {
		end_part(c);
		c->from = from;
	}
	c->to = to;
}

static void put_key(struct json_write *w, struct bytes key)
{
	struct buf hex = { 0 };

	/* Without the number of the space. */
	if (key.n > RUN_SPACE_BYTES)
		buf_hex(&hex, run_short_key(key));
	json_write_string(w, buf_view(&hex));
	buf_fini(&hex);
}

static void add_keys(void *arg, struct bytes from, struct bytes until)
{
	struct checking *c = arg;

	json_write_array(&c->key);
	put_key(&c->key, from);
	put_key(&c->key, until);
	json_write_array_end(&c->key);
}

/* Find the key ranges of the damaged blocks.  If the run cannot even be opened, report all keys. */
static void find_keys(struct checking *c, uint64_t number, bool old)
{
	struct run *r = old ? run_open_old(c->path, 1) : run_open(c->path, number, true);

	if (r == NULL || run_check(r, add_keys, c) != 0)
		add_keys(c, BYTES_NONE, BYTES_NONE);
	run_close(r);
}

static int print(const struct checking *c, uint64_t size)
{
	struct buf out = { 0 };
	struct json_write w = { .b = &out };
	int code;

	json_write_object(&w);
	json_put_str(&w, "file", c->path);
	json_put_u64(&w, "bytes", size);
	json_put_raw(&w, "damaged", buf_view(&c->parts));
	json_put_raw(&w, "keys", buf_view(&c->keys));
	json_write_object_end(&w);
	buf_str(&out, "\n");
	code = fwrite(out.p, 1, out.n, stdout) == out.n && fflush(stdout) == 0 ? 0 : DDB_EXIT_IO;
	if (code != 0)
		log_err("standard output: %m");
	buf_fini(&out);
	return code;
}

static int check_one(const char *path, uint64_t bytes_per_s, bool prints)
{
	const char *name = file_name_of(path);
	bool old = strlen(name) > 3 && strcmp(name + strlen(name) - 3, ".db") == 0;
	uint64_t number = strtoull(name, NULL, 16), size;
	struct checking c = { .path = path, .bytes_per_s = bytes_per_s };
	enum run_sums r;
	int code;

	c.part.b = &c.parts;
	c.key.b = &c.keys;
	json_write_array(&c.part);
	json_write_array(&c.key);
	r = run_sums_check(path, number, bytes_per_s, add_part, &c, &size);
	if (r == RUN_SUMS_NONE && run_is_sst(path)) { /* an SST never lacks its checksums */
		add_part(&c, 0, size);
		r = RUN_SUMS_DAMAGED;
	}
	if (r == RUN_SUMS_ERROR)
		log_err("%s: %m", path);
	if ((r == RUN_SUMS_DAMAGED || r == RUN_SUMS_NONE) && blob_number(name) != 0)
		add_keys(&c, BYTES_NONE, BYTES_NONE); /* a blob file has no keys, and never lacks its checksums */
	else if (r == RUN_SUMS_DAMAGED && access(path, F_OK) != 0)
		add_keys(&c, BYTES_NONE, BYTES_NONE); /* its node has just replaced it */
	else if (r == RUN_SUMS_DAMAGED || r == RUN_SUMS_NONE)
		find_keys(&c, number, old);
	if (r == RUN_SUMS_NONE && c.keys.n > 1) {
		add_part(&c, 0, size);
		r = RUN_SUMS_DAMAGED;
	}
	end_part(&c);
	json_write_array_end(&c.part);
	json_write_array_end(&c.key);
	code = r == RUN_SUMS_ERROR ? DDB_EXIT_IO : r == RUN_SUMS_GONE || !prints ? 0 : print(&c, size);
	buf_fini(&c.parts);
	buf_fini(&c.keys);
	return code == 0 && r == RUN_SUMS_DAMAGED ? DDB_EXIT_NEGATIVE : code;
}

/* A run, a blob file or an old store; not the manifest, which changes, nor what is being written. */
static int is_wanted(const struct dirent *e)
{
	size_t n = strlen(e->d_name);

	return (n == 20 && strcmp(e->d_name + 16, ".run") == 0) || blob_number(e->d_name) != 0 ||
	       (n == 28 && strcmp(e->d_name + 25, ".db") == 0 && strncmp(e->d_name, "0000000000000000.", 17) != 0);
}

/* Frees the n entries.  Prints a line for each file, unless damaged is given.  An I/O error ends the check. */
static int check_entries(const char *dir, struct dirent **all, int n, uint64_t bytes_per_s,
                         void (*damaged)(void *arg, const char *name), void *arg)
{
	int code = 0;

	for (int i = 0; i < n; i++) {
		char *whole = mem_fmt("%s/%s", dir, all[i]->d_name);
		int one = code == DDB_EXIT_IO ? 0 : check_one(whole, bytes_per_s, damaged == NULL);

		if (one == DDB_EXIT_NEGATIVE && damaged != NULL)
			damaged(arg, all[i]->d_name);
		code = one != 0 ? one : code;
		free(whole);
		free(all[i]);
	}
	free(all);
	return code;
}

int check_files(const char *path, uint64_t bytes_per_s)
{
	struct dirent **all = NULL;
	struct stat st;
	int n, code;

	if (stat(path, &st) != 0 || (S_ISDIR(st.st_mode) && access(path, R_OK | X_OK) != 0)) {
		log_err("%s: %m", path);
		return DDB_EXIT_USAGE;
	}
	if (!S_ISDIR(st.st_mode))
		return check_one(path, bytes_per_s, true);
	n = scandir(path, &all, is_wanted, alphasort);
	code = check_entries(path, all, n, bytes_per_s, NULL, NULL);
	if (n > 0 || file_exists(path, MANIFEST_FILE))
		return code;
	log_err("%s is not a node's store, so nothing was checked; specify a directory such as HOME/node-NAME/store",
	        path);
	return DDB_EXIT_USAGE;
}

bool check_store(const char *dir, void (*damaged)(void *arg, const char *name), void *arg)
{
	struct dirent **all = NULL;
	int n = scandir(dir, &all, is_wanted, alphasort);

	if (n < 0)
		log_err("%s: %m", dir);
	return n >= 0 && check_entries(dir, all, n, 0, damaged, arg) != DDB_EXIT_IO;
}
