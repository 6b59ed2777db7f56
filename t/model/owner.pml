/*
 * owner: a cluster is cloned, and both copies commit to the same manifest until one of them forks.
 *
 * Describes: cmd/ddb-archive/folder/folder_commit.c (attempt_commit, confirm), timeline/owner.c (owner_ask), claim.c, guard.c (on_commit)
 *            and review.c (judge).
 * Shown: a commit that its writer takes for stored is an ancestor of all later ones.  The folder never has writes of both histories.
 *        A cluster without a clone never forks, even after a commit that was made while it was stopped, and one copy keeps the folder.
 *        The clone erases nothing while the original runs.  An original that keeps the folder, and has not restarted, has no dispute.
 * Left out: the first heartbeat of a series; several repositories; take-overs; threads that share a commit; the contents of the manifest.
 *
 * The clone is a copy of the disks, made at any step.  A cluster that is restored from a disk snapshot is a clone whose original takes no more
 * steps.  Each copy has a process, which may die at any step.  In the check, one of three things happens as well: the original's autoadmin
 * restarts once; a command commits to the stopped original once; or the original has a second process, and there is one heartbeat less.
 * With ALL the first two both happen, and both copies have two processes.
 * There is no clock: the wait for rivals ends when the rival has objected, or has made a commit that it began during the wait.
 *
 * check:
 * soak: -DALL -DBITSTATE
 * bug PUT_OVERWRITES: The server has no conditional PUT.  This is no mistake of ddb's: the promise ends there.
 * bug NO_LISTING: A commit counts once it is put, although another writer has used that name, and prune has deleted it.
 * bug KEEPS_TOO_FEW: prune deletes a commit that a writer would still take for its own.
 * bug SKIPS_UNSTORED: A process draws the next heartbeat without storing the last one.
 * bug LEASE: A commit has a heartbeat that was drawn before its contents were read.
 * bug STOPPED_DRAWS: A commit on a stopped cluster has a new heartbeat, which the catalogue does not know.
 * bug CLAIM_READ_FIRST: The claim is read before the newest commit, so that of another process looks foreign.
 * bug NO_WAIT: A copy erases at once after its start.
 * bug LOOKS_BEFORE_WAIT: A copy looks for objections first, and then whether the wait is over.
 * bug OBJECTS_WITH_LAST: An objection names the heartbeat that has lost, so the clone seems to have run before the copy.
 */
#ifndef SERIALS
#define SERIALS 5
#endif
#define COMMITS (SERIALS + 1)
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
#define VALUE_OF(copy, serial) (copy == CLONE && serial > common -> 2 : 1)
#define VALUE(serial) VALUE_OF(c, serial)

/* The repository: which commits exist; the newest, and its heartbeat; who has objected; whose writes from after the copy it has. */
bit exists[COMMITS + 2];
byte newest = 2, newest_beat = 2, newest_value = 1, serials = SERIALS;
bit objected[2], has_history[2];

/* The next step of a process. */
mtype = { IDLE, LOOK, LIST, ASK, DRAW, ANSWER, PUT, CONFIRM, PASSED, JUDGE };

inline end_call() {
	step = IDLE;
	row = 0; drawn = 0; is_private = 0; answers_wait = 0; has_edits = 0; is_orphan = 0
}

#define OWNS(copy, claimed, beat, value) (beat <= claimed && (beat + 1 < claimed || value == VALUE_OF(copy, beat)))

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
#define IS_FRESH true
#else
#define IS_FRESH (row == drawn)
#endif
#ifdef SKIPS_UNSTORED
#define MAY_DRAW (row != drawn)
#else
#define MAY_DRAW (row == base_beat)
#endif
#ifdef PUT_OVERWRITES
#define MAY_PUT true
#else
#define MAY_PUT (!exists[base + 1])
#endif
#ifdef NO_LISTING
#define IS_AMONG_KEPT true
#else
#define IS_AMONG_KEPT (newest - (base + 1) < KEPT)
#endif
#ifdef KEEPS_TOO_FEW
#define PRUNED (newest - KEPT + 1)
#else
#define PRUNED (newest - KEPT)
#endif
#ifdef CLAIM_READ_FIRST
#define CLAIMED (row > 0 -> row : known[c])
#else
#define CLAIMED known[c]
#endif
#ifdef STOPPED_DRAWS
#define STOPPED_BEAT (newest_beat + 1)
#else
#define STOPPED_BEAT newest_beat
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

/* Each step is one request to the repository or to autoadmin.  After a fork autoadmin's responses end the call, as a death does. */
proctype process(bit c) {
	mtype step = IDLE;
	byte base, base_beat, base_value; /* the commit that it has read or made last, and its heartbeat; 0: none */
	byte row, drawn;                  /* the claim's last heartbeat; the one that it has drawn during this call */
	bit is_private, answers_wait;     /* it has read writes that the other copy lacks; it began during that one's wait */
	bit has_edits, is_orphan;         /* of the commit that it is making; an orphan has only reused a deleted name */

end:	do
	/* It reads the contents of its commit.  A process that has just committed goes on from that commit. */
	:: d_step { step == IDLE && !forked[c] && (c == ORIGINAL || common > 0) ->
		is_private = (common > 0);
		answers_wait = (c == ORIGINAL && wait == WAITS);
		step = (base > 0 -> ASK : LOOK) }
#ifdef CLAIM_READ_FIRST
	:: d_step { step == LOOK -> row = known[c]; step = LIST }
	:: d_step { step == LIST -> base = newest; base_beat = newest_beat; base_value = newest_value; step = ASK }
#else
	:: d_step { step == LOOK -> base = newest; base_beat = newest_beat; base_value = newest_value; row = 0; step = ASK }
#endif

	/* owner_ask */
	:: d_step { step == ASK && !forked[c] ->
		row = CLAIMED;
		if
		:: !OWNS(c, row, base_beat, base_value) -> fork(); end_call()
		:: else -> has_edits = (IS_FRESH && row != first[c]); step = (MAY_DRAW -> DRAW : PUT)
		fi }
	/* It gives the process that has drawn the last heartbeat time to store it. */
	:: d_step { step == PUT && row != drawn -> has_edits = 0; step = LOOK }
	/* The draw is a conditional write, and autoadmin makes one at a time. */
	:: d_step { step == DRAW && !forked[c] && known[c] == last[c] && row < serials ->
		if
		:: row == last[c] -> advance(); row++; drawn = row; step = ANSWER
		:: else -> row = 0; step = ASK
		fi }
	:: d_step { step == ANSWER && known[c] >= row -> has_edits = (row != first[c]); step = PUT }

	/* store_commit */
	:: d_step { step == PUT && base < COMMITS ->
		if
		:: MAY_PUT ->
			exists[base + 1] = 1;
			is_orphan = (base < newest);
			if
			:: !is_orphan ->
				newest++; newest_beat = row; newest_value = VALUE(row);
				has_history[c] = has_history[c] | (has_edits && is_private);
				assert(!has_history[ORIGINAL] || !has_history[CLONE])
			:: else
			fi;
			step = CONFIRM
		:: else -> has_edits = 0; step = LOOK
		fi }
	:: d_step { step == CONFIRM ->
		if
		:: IS_AMONG_KEPT ->
			assert(!is_orphan);
			base++; base_beat = row; base_value = VALUE(row);
			if
			:: has_edits ->
				wait = (answers_wait -> OVER : wait);
				assert(c == CLONE || restarted || IS_UNDISPUTED);
				end_call();
				step = (c == CLONE -> PASSED : IDLE)
			:: else -> row = 0; step = ASK
			fi
		:: else -> has_edits = 0; is_orphan = 0; step = LOOK
		fi }

	/* judge: the clone goes on to erase, if it may. */
	:: d_step { step == PASSED -> step = (FIRST_TEST -> JUDGE : IDLE) }
	:: d_step { step == JUDGE -> assert(!SECOND_TEST); step = IDLE }

	/* It dies, and another process takes its place. */
	:: d_step { end_call(); base = 0; base_beat = 0; base_value = 0 }
	od
}

#define EVENTS(c) \
	:: d_step { known[c] != last[c] -> known[c] = last[c] } \
	:: d_step { forked[c] && !objected[c] -> objected[c] = 1 }

init {
	byte i;
	bit may_restart, may_stop;

	atomic {
		exists[2] = 1;
		run process(ORIGINAL);
		run process(CLONE);
#ifdef ALL
		run process(ORIGINAL); run process(CLONE); may_restart = 1; may_stop = 1
#else
		if
		:: may_restart = 1
		:: may_stop = 1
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
	/* A command that cannot reach the original goes by the home's copy of the claim. */
	:: d_step { may_stop && !forked[ORIGINAL] && newest < COMMITS && OWNS(ORIGINAL, known[ORIGINAL], newest_beat, newest_value) ->
		may_stop = 0; newest++; exists[newest] = 1; newest_beat = STOPPED_BEAT }
	:: d_step { for (i : 1 .. PRUNED) { exists[i] = 0 }; i = 0 }
	:: d_step { wait == WAITS && objected[ORIGINAL] -> wait = OVER }
	EVENTS(ORIGINAL)
	EVENTS(CLONE)
	od
}
