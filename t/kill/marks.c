#include "marks.h"

#define GAP_NS_MAX 100000000                             /* of the time between two writes so much counts */

void marks_wrote(struct marks *m, int64_t now_ns)
{
	m->served_ns += now_ns - m->wrote_ns < GAP_NS_MAX ? now_ns - m->wrote_ns : GAP_NS_MAX;
	m->wrote_ns = now_ns;
}

void marks_add(struct marks *m, uint32_t number)
{
	unsigned i = (unsigned)(m->n++ % MARKS_KEPT);

	m->kept[i].number = number;
	m->kept[i].since_ns[MARKS_TABLE] = m->served_ns;
	m->kept[i].since_ns[MARKS_INDEX] = -1;
}

static unsigned count(const struct marks *m)
{
	return m->n < MARKS_KEPT ? (unsigned)m->n : MARKS_KEPT;
}

bool marks_pick(const struct marks *m, enum marks_place place, uint64_t dice, uint32_t *number, int64_t *age_ns)
{
	unsigned i;

	if (m->n == 0)
		return false;
	i = (unsigned)(dice % count(m));
	*number = m->kept[i].number;
	*age_ns = m->kept[i].since_ns[place] >= 0 ? m->served_ns - m->kept[i].since_ns[place] : -1;
	return true;
}

void marks_sought(struct marks *m, enum marks_place place, uint32_t number, int64_t age_ns, bool found)
{
	struct marks_figures *f = &m->figures[place];

	for (unsigned i = 0; found && age_ns < 0 && i < count(m); i++)
		if (m->kept[i].number == number && m->kept[i].since_ns[place] < 0)
			m->kept[i].since_ns[place] = m->served_ns;
	if (age_ns < 0)
		return;
	f->sought++;
	f->lacked += !found;
	if (!found && age_ns > f->stalest_ns)
		f->stalest_ns = age_ns;
}
