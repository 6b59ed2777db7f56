/*
 * owner: a cluster is cloned, and both copies archive into the same folder until one of them forks.
 *
 * Describes: cmd/ddb-archive/timeline/owner.c (owner_beat, store, check), claim.c, guard.c (await_heartbeat) and review.c (judge).
 * Shown: the folder never has writes of both histories.  A cluster without a clone never forks, and one copy keeps the folder.  The
 *        clone erases nothing while the original runs.  An original that keeps the folder, and has not restarted, has no dispute.
 * Left out: the first heartbeat of a series; several repositories; take-overs; stopped clusters; threads that share a heartbeat.
 *
 * The clone is a copy of the disks, made at any step.  A cluster that is put back is a clone whose original takes no more steps.  Each
 * copy has a process, which may die at any step.  In the check, either the original's autoadmin restarts once, or the original has a
 * second process, and there is one heartbeat less.  With ALL it restarts, and both copies have two processes.
 * There is no clock: the wait for rivals ends when the rival has objected, or has passed a heartbeat that it began during the wait.
 *
 * check:
 * soak: -DALL -DBITSTATE
 * bug PUT_OVERWRITES: The server has no conditional PUT.  This is no mistake of ddb's: the promise ends there.
 * bug NO_LISTING: A heartbeat counts once it is put, although the rival has used that name and deleted it.
 * bug SKIPS_UNSTORED: A process draws the next heartbeat without storing the last one.
 * bug LEASE: A put needs only a heartbeat that was drawn before its contents were read.
 * bug TRUSTS_NEXT_DRAW: The next heartbeat of another process counts, although its draw may have been on disk before the call.
 * bug CLAIM_READ_FIRST: The claim is read before the newest heartbeat, so that of another process looks foreign.
 * bug NO_WAIT: A copy erases at once after its start.
 * bug LOOKS_BEFORE_WAIT: A copy looks for objections first, and then whether the wait is over.
 * bug OBJECTS_WITH_LAST: An objection names the heartbeat that has lost, so the clone seems to have run before the copy.
 */
#ifndef SERIALS
#define SERIALS 5
#endif
#define KEPT 2
#define ORIGINAL 0
#define CLONE 1

/* The claim of each copy: its last heartbeat, on disk and as far as autoadmin knows; the first one of that heartbeat's epoch. */
byte last[2] = 2, known[2] = 2, first[2] = 1;
bit new_epoch[2], forked[2], restarted;
byte fork_serial;

/* The clone's wait for rivals. */
#define NOT_YET 0
#define WAITS 1
#define OVER 2
byte wait = NOT_YET;

/* The last heartbeat that both copies have; 0: there is no clone yet.  Their random values differ from there on. */
byte common;
#define VALUE(serial) (c == CLONE && serial > common -> 2 : 1)

/* The repository: the value of each heartbeat, or 0; who has objected; whose writes from after the copy it has. */
byte heartbeat[SERIALS + 1], newest = 2, serials = SERIALS;
bit objected[2], has_history[2];

/* The next step of a process. */
mtype = { IDLE, DECIDE, GET_NEWEST, CHECK, LIST, LOST, ANSWER, PASSED, LOOK };

inline read_row() {
	row = known[c];
	stored = (stored > 0 && stored < row -> 1 : stored);    /* all older ones are alike */
	step = DECIDE
}

inline end_call() {
	step = IDLE;
	row = 0; fresh = 0; drawn = 0; seen = 0; seen_value = 0; is_private = 0; answers_wait = 0
}

#define OWNS(claimed) (seen <= claimed && (seen + 1 < claimed || seen_value == VALUE(seen)))

inline fork() {
	assert(common > 0 && !forked[1 - c]);
	forked[c] = 1;
#ifdef OBJECTS_WITH_LAST
	fork_serial = (new_epoch[c] || first[c] == last[c] -> last[c] : 0)
#else
	fork_serial = (new_epoch[c] || first[c] == last[c] -> last[c] - 1 : 0)
#endif
}

inline advance() {
	last[c]++;
	if
	:: new_epoch[c] -> new_epoch[c] = 0; first[c] = last[c]
	:: else -> wait = (c == CLONE && wait == NOT_YET -> WAITS : wait)
	fi
}

#ifdef LEASE
#define FRESH_AFTER 0
#elif defined(TRUSTS_NEXT_DRAW)
#define FRESH_AFTER 1
#else
#define FRESH_AFTER 2
#endif
#define MAY_PASS ((row == drawn || row >= fresh) && row != first[c])

#ifdef SKIPS_UNSTORED
#define MUST_STORE (stored != row && MAY_PASS)
#else
#define MUST_STORE (stored != row)
#endif
#ifdef PUT_OVERWRITES
#define MAY_PUT true
#else
#define MAY_PUT (heartbeat[row] == 0 || heartbeat[row] == VALUE(row))
#endif
#ifdef NO_LISTING
#define IS_NEWEST true
#else
#define IS_NEWEST (newest <= row)
#endif
#ifdef CLAIM_READ_FIRST
#define CLAIMED row
#else
#define CLAIMED known[c]
#endif
#ifdef NO_WAIT
#define HAS_WAITED true
#else
#define HAS_WAITED (wait == OVER)
#endif
#define IS_UNDISPUTED (!objected[1 - c] || first[c] <= fork_serial)
#ifdef LOOKS_BEFORE_WAIT
#define FIRST_TEST IS_UNDISPUTED
#define SECOND_TEST HAS_WAITED
#else
#define FIRST_TEST HAS_WAITED
#define SECOND_TEST IS_UNDISPUTED
#endif

/* Each step is one request to the repository or to autoadmin.  After a fork autoadmin's answers end the call, as a death does. */
proctype process(bit c) {
	mtype step = IDLE;
	byte stored;                             /* the heartbeat that it knows to have won; 0: it has yet to find the series */
	byte row, fresh, drawn, seen, seen_value;
	bit is_private, answers_wait;            /* it has read writes that the other copy lacks; it began during that one's wait */

end:	do
	:: d_step { step == IDLE && !forked[c] && (c == ORIGINAL || common > 0) ->
		is_private = (common > 0);
		answers_wait = (c == ORIGINAL && wait == WAITS);
		read_row();
		fresh = row + FRESH_AFTER }

	/* find_series */
	:: d_step { step == DECIDE && stored == 0 -> seen = newest; fresh = 0; step = GET_NEWEST }
	:: d_step { step == GET_NEWEST -> seen_value = heartbeat[seen]; step = (seen_value > 0 -> CHECK : DECIDE) }
	:: d_step { step == CHECK && !forked[c] ->
		if
		:: OWNS(CLAIMED) -> stored = seen; seen = 0; seen_value = 0; read_row(); fresh = row + FRESH_AFTER
		:: else -> fork(); end_call()
		fi }

	/* store */
	:: d_step { step == DECIDE && stored > 0 && MUST_STORE ->
		if
		:: MAY_PUT -> heartbeat[row] = VALUE(row); newest = (row > newest -> row : newest); step = LIST
		:: else -> step = LOST
		fi }
	:: d_step { step == LIST ->
		if
		:: IS_NEWEST -> stored = row; step = DECIDE
		:: else -> step = LOST
		fi }
	:: d_step { step == LOST && !forked[c] -> stored = (known[c] > row -> row : 0); step = DECIDE }

	/* The draw is a conditional write, and autoadmin makes one at a time. */
	:: d_step { step == DECIDE && stored > 0 && !MUST_STORE && !MAY_PASS && !forked[c] && known[c] == last[c] && row < serials ->
		if
		:: row == last[c] -> advance(); row++; drawn = row; step = ANSWER
		:: else -> drawn = 0; read_row()
		fi }
	:: d_step { step == ANSWER && known[c] >= row -> step = DECIDE }

	/* The guard lets the put pass. */
	:: d_step { step == DECIDE && stored > 0 && !MUST_STORE && MAY_PASS ->
		has_history[c] = has_history[c] | is_private;
		assert(!has_history[ORIGINAL] || !has_history[CLONE]);
		wait = (answers_wait -> OVER : wait);
		assert(c == CLONE || restarted || IS_UNDISPUTED);
		end_call();
		step = (c == CLONE -> PASSED : IDLE) }

	/* judge: the clone goes on to erase, if it may. */
	:: d_step { step == PASSED -> step = (FIRST_TEST -> LOOK : IDLE) }
	:: d_step { step == LOOK -> assert(!SECOND_TEST); step = IDLE }

	/* It dies, and another process takes its place. */
	:: d_step { end_call(); stored = 0 }
	od
}

#define EVENTS(c) \
	:: d_step { known[c] != last[c] -> known[c] = last[c] } \
	:: d_step { forked[c] && !objected[c] -> objected[c] = 1 }

init {
	byte i;
	bit may_restart;

	atomic {
		heartbeat[2] = 1;
		run process(ORIGINAL);
		run process(CLONE);
#ifdef ALL
		run process(ORIGINAL); run process(CLONE); may_restart = 1
#else
		if
		:: may_restart = 1
		:: run process(ORIGINAL); serials--
		fi
#endif
	}
end:	do
	:: d_step { common == 0 && last[ORIGINAL] < serials ->
		common = last[ORIGINAL];
		last[CLONE] = common; known[CLONE] = common; first[CLONE] = first[ORIGINAL];
		new_epoch[CLONE] = 1 }
	:: d_step { may_restart && !restarted -> restarted = 1; new_epoch[ORIGINAL] = 1; known[ORIGINAL] = last[ORIGINAL] }
	:: d_step { for (i : 1 .. newest - KEPT) { heartbeat[i] = 0 }; i = 0 }
	:: d_step { wait == WAITS && objected[ORIGINAL] -> wait = OVER }
	EVENTS(ORIGINAL)
	EVENTS(CLONE)
	od
}
