#!/usr/bin/env python3
"""round_trip.py SEED ROUNDS: random items of all ten types go through each form of output, and back through ddb load.

A lossless form must bring back equal items, in silence.  Any other must warn once, of exactly the attributes that come
back changed.  So a warning excuses only what it names, and a needless one fails, too.  Most attributes of a round have
one value, so that no loss hides behind another of the same attribute.  Uses the cluster that ddb finds.
"""
import base64
import json
import random
import re
import subprocess
import sys

TYPES = ['S', 'N', 'B', 'BOOL', 'NULL', 'SS', 'NS', 'BS', 'L', 'M']
NAMED_MAX = 12  # a warning names so many attributes
PIECES = ['a', 'é', '日本', '😀', ' ', '\t', '\u00a0', '\n', '\r', '\0', '\x1b', '\ufeff', ',', ';', '|', '"', "'", "'=", '=',
          '-', '@', '\\', '\\n', '12', '1.200', '1,5', 'true', 'null', 'NA', '[]', '{"S":"x"}']
NAMES = ['ID', 'N', 'S', 's', 'Item', 'Items', 'x:N', 'a:b', 'y:S', ':S', 'z (N)', ' lead', 'trail\u00a0', 'a,b', 'a;b', 'q"',
         '=f', "'=g", 'two\nlines', '*', '*:REST', '{c', '[d', '\ufeffe', '名前', 'back\\tslash']
NUMBERS = ['0', '-1', '1.234', '12.5', '4000000000', '9' * 38, '-1e-130', '9.9e125']


def text(rng):
    return ''.join(rng.choices(PIECES, k=rng.randrange(4)))


def scalar(rng, kind):
    if kind == 'B':
        return base64.b64encode(rng.randbytes(rng.randrange(5))).decode()
    return text(rng) if kind == 'S' else rng.choice(NUMBERS)


def value(rng, kind=None, depth=0):
    kind = kind or rng.choice(TYPES if depth < 3 else TYPES[:8])
    if kind in ('BOOL', 'NULL'):
        return {kind: kind == 'NULL' or rng.random() < 0.5}
    if kind == 'L':
        return {kind: [value(rng, depth=depth + 1) for _ in range(rng.randrange(3))]}
    if kind == 'M':  # with names of types, a plain map looks typed
        return {kind: {rng.choice(TYPES + [text(rng)]): value(rng, depth=depth + 1) for _ in range(rng.randrange(3))}}
    if len(kind) == 2:
        return {kind: sorted({scalar(rng, kind[0]) for _ in range(3)})}
    return {kind: scalar(rng, kind)}


def key(n):
    return {'id': {'S': 'k'}, 'n': {'N': str(n)}}


def ddb(*args, given=b'', codes=(0,)):
    done = subprocess.run(['ddb', *args], input=given, capture_output=True, check=False)
    assert done.returncode in codes, (args, given[:2000], done.returncode, done.stderr)
    return done.stdout, done.stderr.decode()


def store(table, items):
    ddb('load', table, given=json.dumps(items).encode())


def items_of(table):
    return [json.loads(line) for line in ddb('query', table, 'k', '--typed')[0].splitlines()]


def trip(command, before, codes=(0,)):
    """Returns the names of the attributes that have changed, and what the two commands have said."""
    store('copy', [{**key(n), 'stale': {'NULL': True}} for n in range(len(before))])
    printed, warning = ddb(*command)
    _, remark = ddb('load', 'copy', given=printed, codes=codes)
    if '--format tsv' in remark or '(quotes)' in warning:  # a reader cannot know what backslashes and quotes mean
        _, remark = ddb('load', 'copy', '--format', 'tsv', given=printed, codes=codes)
    after = items_of('copy')
    assert len(after) == len(before), command
    changed = {name for a, b in zip(before, after) for name in a if a[name] != b.get(name)}
    assert changed or before == after, (command, before, after)
    return changed, warning, remark


def check_lossless(command, before):
    result = trip(command, before)
    assert result == (set(), '', ''), (command, result)


def losses_named(warning, names):
    listed = warning.partition('as in:')[2]
    found = {name: re.search('(?:^|,) ' + re.escape(name.replace('\n', '\\n')) + r' \((\w+)\)', listed) for name in names}
    return {name: match[1] for name, match in found.items() if match}


def check_lossy(command, before, option, refusals=()):
    changed, warning, remark = trip(command, before, (0, *refusals))
    named = losses_named(warning, {name for item in before for name in item})
    story = (command, changed, warning, remark, before)
    assert warning.count('\n') == bool(named) and (option in warning) == bool(named), story
    if 'name' in named.values():  # a misread name may cost the whole row or file, but not in silence
        assert changed <= set(named) or re.search(r'line \d+: ', remark), story
        return
    # What TSV makes of these depends on whether the reader needed --format.
    doubtful = {name for name, loss in named.items() if '--tsv' in command and loss in ('quotes', 'apostrophe')}
    assert changed - doubtful == set(named) - doubtful, story


def small_items(rng, number):
    """Rounds take turns: one value of each type; strings; an odd name; one attribute with mixed types."""
    items = [key(n) for n in range(3)]
    kinds = TYPES if number % 4 == 0 else ['S'] * (NAMED_MAX - 2)
    for i, kind in enumerate(kinds):
        rng.choice(items)[f'v{i}'] = value(rng, kind)
    if number % 4 == 2:
        items[0][rng.choice(NAMES)] = {'S': '7'}
    if number % 4 == 3:
        for item in items:
            item['mixed'] = value(rng)
    return items


def small_round(rng, number):
    store('source', small_items(rng, number))
    before = items_of('source')
    read = rng.choice([['query', 'source', 'k'], ['scan', 'source'], ['scan', 'source', '--segments', '3']])
    check_lossless([*read, '--csv=typed'], before)
    plain, option = rng.choice([(read, '--typed'), (['sql', 'SELECT * FROM source'], '--typed'),
                                (['dump', 'source', '--plain'], 'omit --plain')])
    check_lossy(plain, before, option)
    for form in '--csv', '--csv=raw', '--tsv':
        check_lossy([*read, form], before, '--csv=typed', refusals=(2, 10))


def large_round(rng):
    """Two pages, all odd names, mixed types, and attributes that only the second page has."""
    items = []
    for n in range(300):
        names = rng.sample(NAMES + ([] if n < 200 else ['late', 'late:N']), 6)
        items.append({**key(n), **{name: value(rng) for name in names}, **{f'all {t}': value(rng, t) for t in TYPES}})
    for item in items[100:104]:
        item['fill'] = {'S': 'x' * 300000}
    store('source', items)
    before = items_of('source')
    for read in ['query', 'source', 'k'], ['scan', 'source', '--segments', '3'], ['sql', 'SELECT * FROM source']:
        for form in '--typed', '--csv=typed':
            check_lossless([*read, form], before)
    check_lossless(['dump', 'source'], before)


def main():
    seed, rounds = map(int, sys.argv[1:])
    print('seed', seed, flush=True)
    rng = random.Random(seed)
    for table in 'source', 'copy':
        ddb('create', table, '--key', 'id', '--sort', 'n:N')
    for number in range(rounds):
        small_round(rng, number)
    large_round(rng)


main()
