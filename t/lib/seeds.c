#include "t/lib/seeds.h"

#include <errno.h>
#include <ftw.h>
#include <inttypes.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "proto/msg.h"
#include "t/lib/dice.h"

#define JOBS_MAX 16u
#define SEED_SECONDS_MAX 60 /* of CPU time: one that takes longer hangs */
#define REACH_SEEDS 100u    /* so many seeds must reach what is required */
#define INVALID_PERCENT_MAX 1u

struct job {
	pid_t pid;
	int fd;
	bool over;
};

static const struct seeds_simulator *simulator;
static const char *program;
static uint64_t first_seed, last_seed, seconds, jobs = 1;

/* For messages, also those of the signal handler. */
static struct {
	uint64_t seed;
	const uint64_t *steps, *now;
	char *dir;
} at_hand;

/* --- telling ------------------------------------------------------------------------------------------------------ */

void seeds_watch(const uint64_t *steps, const uint64_t *now)
{
	at_hand.steps = steps;
	at_hand.now = now;
}

static void stamp(void)
{
	printf("%3" PRIu64 ".%06" PRIu64 " ", *at_hand.now / 1000000, *at_hand.now % 1000000);
}

void seeds_say(const char *fmt, va_list ap)
{
	stamp();
	vprintf(fmt, ap);
	putchar('\n');
}

void seeds_show(const char *who, unsigned type, struct bytes body)
{
	struct buf b = { 0 };

	msg_print(type, body, MSG_VERSION, &b);
	stamp();
	printf("%s %.*s\n", who, BYTES_ARG(b));
	buf_fini(&b);
}

static void begin_failure(void)
{
	printf("# seed %" PRIu64 ", step %" PRIu64 ", at %" PRIu64 " us: ", at_hand.seed, *at_hand.steps, *at_hand.now);
}

[[noreturn]] static void end_failure(void)
{
	printf("\n# to see it: %s --seed %" PRIu64 " --trace\n", program, at_hand.seed);
	fflush(stdout);
	_exit(1);
}

void seeds_fail(const char *fmt, va_list ap)
{
	begin_failure();
	vprintf(fmt, ap);
	end_failure();
}

static void on_signal(int number)
{
	begin_failure();
	fputs(number == SIGPROF   ? "a step does not end"
	      : number == SIGABRT ? "an assertion failed"
	                          : "it crashed",
	      stdout);
	end_failure();
}

static void print_counts(const uint64_t *count)
{
	for (size_t i = 0; i < simulator->counts_n; i++)
		printf("%s %s %" PRIu64, i == 0 ? "#" : i % 8 == 0 ? "\n#" : "", simulator->counts[i].name, count[i]);
	putchar('\n');
}

/* --- running ------------------------------------------------------------------------------------------------------ */

static uint64_t wall_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

static void run_here(uint64_t seed, bool trace, struct seeds_outcome *out)
{
	memset(out, 0, sizeof *out);
	at_hand.seed = out->seed = seed;
	setitimer(ITIMER_PROF, &(struct itimerval){ .it_value.tv_sec = SEED_SECONDS_MAX }, NULL);
	simulator->run(out, trace);
	setitimer(ITIMER_PROF, &(struct itimerval){ 0 }, NULL);
}

const char *seeds_dir(void)
{
	return at_hand.dir;
}

static int remove_entry(const char *path, const struct stat *st, int kind, struct FTW *place)
{
	(void)st, (void)kind, (void)place;
	return remove(path);
}

/* SIGTERM waits, so that the directory is removed. */
static void run_apart(uint64_t seed, bool trace, struct seeds_outcome *out)
{
	struct seeds_outcome *shared = mmap(NULL, sizeof *out, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	const char *tmp = getenv("TMPDIR");
	sigset_t term, before;
	int status = 1;
	pid_t pid;

	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	sigprocmask(SIG_BLOCK, &term, &before);
	at_hand.dir = mem_fmt("%s/ddb-%s.XXXXXX", tmp != NULL ? tmp : "/tmp", simulator->name);
	fflush(stdout);
	pid = shared != MAP_FAILED && mkdtemp(at_hand.dir) != NULL ? fork() : -1;
	if (pid == 0) {
		run_here(seed, trace, shared);
		fflush(stdout);
		_exit(0);
	}
	if (pid < 0 || waitpid(pid, &status, 0) < 0)
		perror(at_hand.dir);
	nftw(at_hand.dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
	free(at_hand.dir);
	if (status != 0)
		_exit(1);
	*out = *shared;
	munmap(shared, sizeof *out);
	sigprocmask(SIG_SETMASK, &before, NULL);
}

static void run(uint64_t seed, bool trace, struct seeds_outcome *out)
{
	(simulator->apart ? run_apart : run_here)(seed, trace, out);
}

/* Logs and nodes come and go with every crash: their memory is kept, not given back and faulted in again. */
static void keep_memory(void)
{
#ifdef __GLIBC__
	mallopt(M_MMAP_THRESHOLD, 1 << 30);
	mallopt(M_TRIM_THRESHOLD, 1 << 30);
	mallopt(M_TOP_PAD, 16 << 20);
#endif
}

static void work(unsigned job, int fd, uint64_t end_ms)
{
	struct seeds_outcome o;

	for (uint64_t seed = first_seed + job; seed <= last_seed && wall_ms() < end_ms; seed += jobs) {
		run(seed, false, &o);
		if (write(fd, &o, sizeof o) != (ssize_t)sizeof o)
			break;
	}
}

static bool next_outcome(struct job *j, struct seeds_outcome *o)
{
	size_t n = 0;
	ssize_t got = 1;

	while (n < sizeof *o && got > 0) {
		got = read(j->fd, (char *)o + n, sizeof *o - n);
		n += got > 0 ? (size_t)got : 0;
	}
	j->over = n < sizeof *o;
	return !j->over;
}

static int start(struct job *j, unsigned i, uint64_t end_ms)
{
	int fd[2];

	fflush(stdout);
	if (pipe(fd) != 0 || (j->pid = fork()) < 0) {
		perror(simulator->name);
		return -1;
	}
	if (j->pid == 0) {
		close(fd[0]);
		work(i, fd[1], end_ms);
		_exit(0);
	}
	close(fd[1]);
	j->fd = fd[0];
	return 0;
}

struct totals {
	uint64_t seeds, invalid, hash;
	uint64_t count[SEEDS_COUNTS_MAX];
};

static void add(struct totals *t, const struct seeds_outcome *o)
{
	if (!o->valid)
		printf("# seed %" PRIu64 " is invalid: too little has happened\n", o->seed);
	t->seeds++;
	t->invalid += !o->valid;
	t->hash = dice_hash(t->hash, &o->hash, sizeof o->hash);
	for (size_t i = 0; i < simulator->counts_n; i++)
		t->count[i] += o->count[i];
}

/* Outcomes are taken in the order of the seeds, so that the first failure is that of the lowest seed. */
static bool collect(struct job *job, struct totals *t)
{
	unsigned left = (unsigned)jobs;
	int status = 0;

	for (unsigned i = 0; left > 0 && status == 0; i = (i + 1) % (unsigned)jobs) {
		struct seeds_outcome o;

		if (job[i].over)
			continue;
		if (next_outcome(&job[i], &o)) {
			add(t, &o);
			continue;
		}
		left--;
		waitpid(job[i].pid, &status, 0);
		job[i].pid = 0;
	}
	for (unsigned i = 0; i < jobs; i++)
		if (job[i].pid > 0)
			kill(job[i].pid, SIGTERM);
	return status == 0;
}

static bool is_enough(const struct totals *t)
{
	if (t->invalid * 100 > t->seeds * INVALID_PERCENT_MAX) {
		printf("# too many runs are invalid\n");
		return false;
	}
	for (size_t i = 0; t->seeds >= REACH_SEEDS && i < simulator->counts_n; i++)
		if (simulator->counts[i].required && t->count[i] == 0) {
			printf("# no seed has any %s\n", simulator->counts[i].name);
			return false;
		}
	return t->seeds > 0;
}

static int run_many(void)
{
	uint64_t start_ms = wall_ms(), end_ms = seconds > 0 ? start_ms + 1000 * seconds : UINT64_MAX;
	struct job job[JOBS_MAX] = { 0 };
	struct totals t = { 0 };
	double took;
	bool ok;

	for (unsigned i = 0; i < jobs; i++)
		if (start(&job[i], i, end_ms) != 0)
			return 1;
	ok = collect(job, &t);
	took = (double)(wall_ms() - start_ms) / 1000;
	print_counts(t.count);
	printf("# %" PRIu64 " seeds from %" PRIu64 " on, %" PRIu64 " of them invalid, %.1f s, %.3f s of one core each, "
	       "hash %016" PRIx64 "\n",
	       t.seeds, first_seed, t.invalid, took, t.seeds > 0 ? took * (double)jobs / (double)t.seeds : 0, t.hash);
	ok = ok && is_enough(&t);
	printf("%s %s # %" PRIu64 " seeds\n", ok ? "ok" : "not ok", simulator->name, t.seeds);
	return !ok;
}

static int run_one(uint64_t seed, bool trace)
{
	struct seeds_outcome o;

	run(seed, trace, &o);
	print_counts(o.count);
	printf("# seed %" PRIu64 ": %s, trace hash %016" PRIx64 "\n", o.seed, o.valid ? "passed" : "invalid", o.hash);
	return 0;
}

static bool parse_range(const char *s)
{
	char *end;

	errno = 0;
	first_seed = strtoull(s, &end, 10);
	if (end == s || strncmp(end, "..", 2) != 0)
		return false;
	s = end + 2;
	last_seed = *s == '\0' ? UINT64_MAX - JOBS_MAX : strtoull(s, &end, 10);
	return errno == 0 && (*s == '\0' || *end == '\0') && last_seed >= first_seed;
}

int seeds_main(const struct seeds_simulator *s, int argc, char **argv)
{
	static uint64_t seed = UINT64_MAX;
	static const char *seeds;
	static bool trace;
	static const struct opt opts[] = {
		OPT_U64(0, "seed", "N", "run this one", &seed, 0, UINT64_MAX - 1),
		OPT_STR(0, "seeds", "A..B", "run all of these; without B, until the time is over", &seeds),
		OPT_U64(0, "jobs", "N", "processes", &jobs, 1, JOBS_MAX),
		OPT_U64(0, "time", "SECONDS", "begin no seed after that long; 0: no limit", &seconds, 0, 1000000),
		OPT_FLAG(0, "trace", "tell the story of the seed", &trace),
		OPT_END
	};
	const struct opt_usage usage = { .program = s->name, .operands = "", .what = s->about, .opts = opts };

	opt_parse(&usage, argc, argv);
	keep_memory();
	simulator = s;
	program = argv[0];
	log_open("core");
	log_limit(trace ? LOG_LEVEL_DEBUG : (enum log_level)0);
	setvbuf(stdout, NULL, trace ? _IOLBF : _IOFBF, 0);
	signal(SIGABRT, on_signal);
#ifndef __SANITIZE_ADDRESS__
	signal(SIGSEGV, on_signal);
#endif
	signal(SIGPROF, on_signal);
	if (seeds != NULL && !parse_range(seeds)) {
		fprintf(stderr, "%s: --seeds wants A..B\n", s->name);
		return 2;
	}
	if (seeds != NULL)
		return run_many();
	return run_one(seed != UINT64_MAX ? seed : (uint64_t)time(NULL), trace);
}
