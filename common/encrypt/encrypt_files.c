#include "encrypt/encrypt_files.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/mem.h"
#include "home/files/home_leftovers.h"
#include "home/home_secrets.h"

#define NODE "node-"

void encrypt_files_regions(const char *home, struct home_regions *out)
{
	home_region_list(home, out);
	if (out->n == 0)
		MEM_PUSH(out->v, out->n, (struct home_region){ NULL, mem_str(home) });
}

int encrypt_files_source(const char *home, struct host_keys_source *out, struct buf *why)
{
	struct home_regions all;
	int found = 0;

	encrypt_files_regions(home, &all);
	for (size_t i = 0; i < all.n && found == 0; i++)
		found = host_keys_read_source(all.v[i].home, out, why);
	home_region_fini(&all);
	return found;
}

bool encrypt_files_have_source(const char *home)
{
	struct host_keys_source at;
	struct buf unused = { 0 };
	bool found = encrypt_files_source(home, &at, &unused) != 0;

	host_keys_source_fini(&at);
	buf_fini(&unused);
	return found;
}

static bool read_cluster(const char *home, struct cluster *c)
{
	char *path = mem_fmt("%s/cluster", home);
	struct buf text = { .max = CLUSTER_FILE_BYTES_MAX }, unused = { 0 };
	bool ok = file_read_text(path, &text) == 0 && cluster_parse(buf_view(&text), c, &unused);

	buf_fini(&unused);
	buf_fini(&text);
	free(path);
	return ok;
}

static void read_nodes(const char *home, struct encrypt_files *f)
{
	struct cluster c = { 0 };
	bool listed = read_cluster(home, &c);
	struct dirent **entries;
	int n = scandir(home, &entries, NULL, alphasort);

	for (int i = 0; i < n; i++) {
		const char *name = entries[i]->d_name;

		if (strncmp(name, NODE, strlen(NODE)) == 0) {
			struct encrypt_files_node node = { .dir = mem_fmt("%s/%s", home, name) };
			char *identity = mem_fmt("%s/identity", node.dir);

			node.removed = listed && cluster_node(&c, name + strlen(NODE)) == NULL;
			home_leftovers_read_keys(identity, &node.keys);
			free(identity);
			MEM_PUSH(f->nodes, f->nodes_n, node);
		}
		free(entries[i]);
	}
	if (n >= 0)
		free(entries);
	cluster_fini(&c);
}

void encrypt_files_read(const char *home, struct encrypt_files *out)
{
	struct host_keys_source at;
	struct buf unused = { 0 };

	host_keys_read_source(home, &at, &unused);
	*out = (struct encrypt_files){ .key = at.key };
	home_secrets_tally(home, &out->secrets);
	read_nodes(home, out);
	host_keys_source_fini(&at);
	buf_fini(&unused);
}

void encrypt_files_fini(struct encrypt_files *f)
{
	for (size_t i = 0; i < f->nodes_n; i++) {
		free(f->nodes[i].dir);
		key_tally_fini(&f->nodes[i].keys);
	}
	free(f->nodes);
	key_tally_fini(&f->secrets);
}
