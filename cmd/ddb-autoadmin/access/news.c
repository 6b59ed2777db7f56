#include "access/news.h"

#include <stdlib.h>

#include "base/mem.h"

struct news_note {
	uint64_t number;
	struct msg_access_note note; /* owns its name */
};

uint64_t news_number(struct news *v)
{
	return ++v->last;
}

void news_add(struct news *v, const struct msg_access_note *note)
{
	struct news_note *slot;

	if (v->ring == NULL)
		v->ring = mem_new(NEWS_NOTES_MAX * sizeof *v->ring);
	slot = &v->ring[v->notes++ % NEWS_NOTES_MAX];
	v->forgotten = slot->number;
	free((void *)slot->note.name.p);
	*slot = (struct news_note){ news_number(v), *note };
	slot->note.name = bytes_copy(note->name);
}

void news_put(const struct news *v, uint64_t after, struct buf *out)
{
	uint64_t oldest = v->notes > NEWS_NOTES_MAX ? v->notes - NEWS_NOTES_MAX : 0, i = v->notes;

	while (i > oldest && v->ring[(i - 1) % NEWS_NOTES_MAX].number > after)
		i--;
	for (; i < v->notes; i++)
		msg_put_access_note(out, &v->ring[i % NEWS_NOTES_MAX].note, MSG_VERSION);
}

void news_fini(struct news *v)
{
	for (size_t i = 0; v->ring != NULL && i < NEWS_NOTES_MAX; i++)
		free((void *)v->ring[i].note.name.p);
	free(v->ring);
}
