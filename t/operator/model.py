"""What the operator knows.  Nothing here runs a command.

Only one cluster at a time is written, so a table's name and a time identify its items, whichever cluster had the table.
A change takes effect at an unknown moment between the start and the end of its command.  Changes never overlap, so at
any time at most one of them is in doubt.
"""
import copy
from dataclasses import dataclass, field


@dataclass(frozen=True)
class Span:
    begin: int
    end: int


class Table:
    """A table in one cluster.  A recovered one has the family of its source."""

    def __init__(self, name, span, items, indexed, streamed, family=None):
        self.name, self.indexed, self.streamed = name, indexed, streamed
        self.family = family or f"{name}@{span.begin}"
        self.versions = [(span, items)]
        self.recovery_since = None  # from then on the archive has the table, and knows that its recovery is on
        self.had_recovery = False
        self.dropped = None  # a Span
        self.lost = None  # the time at which its cluster had ended

    @property
    def items(self):
        return self.versions[-1][1]

    def change(self, span, changes):
        """changes: the new item for each key, or None."""
        self.versions.append((span, {key: item for key, item in (self.items | changes).items() if item}))

    def before_and_after(self, time):
        """The items without and with the change that is in doubt at that time."""
        first = self.versions[0][1]
        return (next((items for span, items in reversed(self.versions) if span.end < time), first),
                next((items for span, items in reversed(self.versions) if span.begin <= time), first))

    def during(self, span):
        later = [items for change, items in self.versions if span.begin <= change.end and change.begin <= span.end]
        return [self.before_and_after(span.begin)[0]] + later

    def writes_between(self, first, last):
        return sum(first < span.begin and span.end < last for span, _ in self.versions[1:])


class History:
    """All tables that any cluster of the run has had, oldest first."""

    def __init__(self):
        self.tables = []

    def live(self):
        return [table for table in self.tables if not table.dropped and not table.lost]

    def find(self, name, time):
        return next((t for t in reversed(self.tables) if t.name == name and t.versions[0][0].begin <= time), None)


@dataclass(frozen=True)
class Kit:
    path: str
    keys: frozenset
    setting: str  # where the archive was
    cluster: str


@dataclass
class Backup:
    folder: str
    keys: frozenset  # whoever has these can read it
    is_deleted: bool = False
    may_be_lost: bool = False  # it was in an incomplete copy


@dataclass
class Archive:
    """What a repository is known to have.  A copy gets the knowledge of the moment at which it begins."""
    place: object
    cluster: str = ""  # the last one that has archived there
    owned: set = field(default_factory=set)  # the folders that it prunes and rewrites
    predecessors: list = field(default_factory=list)  # those that it has not taken over
    keys: frozenset = frozenset()  # all that objects may need
    stored: dict = field(default_factory=dict)  # name: (table, time); the archive has the writes before that time
    dropped: dict = field(default_factory=dict)  # family: the time by which the archive has its drop
    flushed: int = 0  # when the last flush has ended
    users: frozenset = frozenset()  # those that it is sure to have
    backups: dict = field(default_factory=dict)  # ARN: Backup
    foreign: dict = field(default_factory=dict)  # name: the text of a file that is not ddb's
    is_whole: bool = True  # it has every object of its newest manifest
    has_whole_past: bool = True  # so have the folders of the predecessors
    has_stored: bool = True  # it has at least what `stored` and `backups` say

    def copied_to(self, place):
        return copy.deepcopy(self, {id(self.stored): dict(self.stored), id(self.place): place})
