#include "base/fault.h"

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/quantity.h"
#include "base/wait.h"

#define FAULT_TEXT_MAX 64
#define FAULT_DELAY_MS_MAX 3600000

struct fault {
	char name[FAULT_TEXT_MAX], what[FAULT_TEXT_MAX];
	int err; /* 0: delay or kill */
	uint64_t delay_ms;
	bool kill;
	uint64_t from, to; /* the first and last hit that triggers the fault */
	uint64_t every;    /* of these hits, only the multiples of this number trigger it */
	_Atomic uint64_t hits;
	atomic_bool told;
};

bool fault_armed;
static struct fault faults[FAULT_MAX];
static size_t faults_n;

/* Only glibc knows these names, and only since version 2.32. */
static int errno_by_name(const char *name)
{
	/* clang-format off */
#define E(e) { #e, e }
	static const struct { const char *name; int number; } errors[] = {
		E(EPERM), E(ENOENT), E(ESRCH), E(EINTR), E(EIO), E(ENXIO), E(E2BIG), E(ENOEXEC), E(EBADF), E(ECHILD),
		E(EAGAIN), E(ENOMEM), E(EACCES), E(EFAULT), E(ENOTBLK), E(EBUSY), E(EEXIST), E(EXDEV), E(ENODEV),
		E(ENOTDIR), E(EISDIR), E(EINVAL), E(ENFILE), E(EMFILE), E(ENOTTY), E(ETXTBSY), E(EFBIG), E(ENOSPC),
		E(ESPIPE), E(EROFS), E(EMLINK), E(EPIPE), E(EDOM), E(ERANGE), E(EDEADLK), E(ENAMETOOLONG), E(ENOLCK),
		E(ENOSYS), E(ENOTEMPTY), E(ELOOP), E(ENOMSG), E(EIDRM), E(ECHRNG), E(EL2NSYNC), E(EL3HLT), E(EL3RST),
		E(ELNRNG), E(EUNATCH), E(ENOCSI), E(EL2HLT), E(EBADE), E(EBADR), E(EXFULL), E(ENOANO), E(EBADRQC),
		E(EBADSLT), E(EBFONT), E(ENOSTR), E(ENODATA), E(ETIME), E(ENOSR), E(ENONET), E(ENOPKG), E(EREMOTE),
		E(ENOLINK), E(EADV), E(ESRMNT), E(ECOMM), E(EPROTO), E(EMULTIHOP), E(EDOTDOT), E(EBADMSG), E(EOVERFLOW),
		E(ENOTUNIQ), E(EBADFD), E(EREMCHG), E(ELIBACC), E(ELIBBAD), E(ELIBSCN), E(ELIBMAX), E(ELIBEXEC),
		E(EILSEQ), E(ERESTART), E(ESTRPIPE), E(EUSERS), E(ENOTSOCK), E(EDESTADDRREQ), E(EMSGSIZE),
		E(EPROTOTYPE), E(ENOPROTOOPT), E(EPROTONOSUPPORT), E(ESOCKTNOSUPPORT), E(EOPNOTSUPP), E(EPFNOSUPPORT),
		E(EAFNOSUPPORT), E(EADDRINUSE), E(EADDRNOTAVAIL), E(ENETDOWN), E(ENETUNREACH), E(ENETRESET),
		E(ECONNABORTED), E(ECONNRESET), E(ENOBUFS), E(EISCONN), E(ENOTCONN), E(ESHUTDOWN), E(ETOOMANYREFS),
		E(ETIMEDOUT), E(ECONNREFUSED), E(EHOSTDOWN), E(EHOSTUNREACH), E(EALREADY), E(EINPROGRESS), E(ESTALE),
		E(EUCLEAN), E(ENOTNAM), E(ENAVAIL), E(EISNAM), E(EREMOTEIO), E(EDQUOT), E(ENOMEDIUM), E(EMEDIUMTYPE),
		E(ECANCELED), E(ENOKEY), E(EKEYEXPIRED), E(EKEYREVOKED), E(EKEYREJECTED), E(EOWNERDEAD),
		E(ENOTRECOVERABLE), E(ERFKILL), E(EHWPOISON),
	};
#undef E
	/* clang-format on */

	for (size_t i = 0; i < ARRAY_LEN(errors); i++)
		if (strcmp(errors[i].name, name) == 0)
			return errors[i].number;
	return 0;
}

static bool parse_hits(struct fault *f, char *s)
{
	size_t n = s != NULL ? strlen(s) : 0;
	bool on = n > 0 && s[n - 1] == '+';

	f->from = 1;
	f->to = UINT64_MAX;
	f->every = 1;
	if (s == NULL)
		return true;
	if (s[0] == '/')
		return opt_u64(s + 1, &f->every) && f->every > 0;
	if (on)
		s[n - 1] = '\0';
	if (!opt_u64(s, &f->from) || f->from == 0)
		return false;
	if (!on)
		f->to = f->from;
	return true;
}

/* NAME:WHAT[:HITS], which is cut up in place. */
static bool parse_one(struct fault *f, char *s)
{
	char *name = strsep(&s, ":"), *what = strsep(&s, ":");

	memset(f, 0, sizeof *f);
	if (what == NULL || name[0] == '\0' || strlen(name) >= sizeof f->name || strlen(what) >= sizeof f->what)
		return false;
	strcpy(f->name, name);
	strcpy(f->what, what);
	if (strcmp(what, "kill") == 0)
		f->kill = true;
	else if (strncmp(what, "delay=", 6) == 0)
		return quantity_duration(what + 6, &f->delay_ms) && f->delay_ms <= FAULT_DELAY_MS_MAX &&
		       parse_hits(f, s);
	else if ((f->err = errno_by_name(what)) == 0)
		return false;
	return parse_hits(f, s);
}

int fault_arm(const char *spec)
{
	char copy[FAULT_MAX * 2 * FAULT_TEXT_MAX], *rest = copy, *one;

	fault_armed = false;
	faults_n = 0;
	if (spec == NULL || spec[0] == '\0')
		return 0;
	if (strlen(spec) >= sizeof copy) {
		log_err("DDB_FAULT: longer than %zu bytes", sizeof copy - 1);
		return -1;
	}
	strcpy(copy, spec);
	while ((one = strsep(&rest, ",")) != NULL) {
		char told[2 * FAULT_TEXT_MAX];

		strncpy(told, one, sizeof told - 1);
		told[sizeof told - 1] = '\0';
		if (faults_n == FAULT_MAX || !parse_one(&faults[faults_n], one)) {
			log_err("DDB_FAULT: \"%s\" is %s", told,
			        faults_n == FAULT_MAX ? "one fault too many"
			                              : "not NAME:ERRNO|delay=TIME|kill[:N[+]|:/N]");
			faults_n = 0;
			return -1;
		}
		faults_n++;
	}
	fault_armed = true;
	return 0;
}

bool fault_is_armed(const char *name)
{
	for (size_t i = 0; i < faults_n; i++)
		if (strcmp(faults[i].name, name) == 0)
			return true;
	return false;
}

int fault_strike(const char *name)
{
	for (size_t i = 0; i < faults_n; i++) {
		struct fault *f = &faults[i];
		uint64_t hit;

		if (strcmp(f->name, name) != 0)
			continue;
		hit = atomic_fetch_add(&f->hits, 1) + 1;
		if (hit < f->from || hit > f->to || hit % f->every != 0)
			continue;
		if (!atomic_exchange(&f->told, true))
			log_warn("fault %s: %s", f->name, f->what);
		if (f->kill) {
			log_queue_flush();
			kill(getpid(), SIGKILL);
		}
		if (f->delay_ms > 0)
			wait_sleep_ms(f->delay_ms);
		if (f->err != 0)
			return f->err;
	}
	return 0;
}
