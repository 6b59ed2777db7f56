"""trigger-order.py RECORDS EVENT...: did these events deliver all of RECORDS, the output of `ddb tail`, in order for each item?

An item's changes may begin again at an earlier one, but none may be skipped.  Prints the counts, or exits 1.
"""
import json
import sys


def item_of(record):
    return json.dumps(record["dynamodb"]["Keys"], sort_keys=True)


def main(records, *events):
    total, place, last, delivered = {}, {}, {}, 0
    with open(records) as lines:
        for record in map(json.loads, lines):
            item = item_of(record)
            place[record["eventID"]] = total[item] = total.get(item, 0) + 1
    for event in events:
        with open(event) as text:
            for record in json.load(text)["Records"]:
                item, n = item_of(record), place[record["eventID"]]
                if n > last.get(item, 0) + 1:
                    sys.exit(f"{event}: change {n} of {item} follows change {last.get(item, 0)}")
                last[item] = n
                delivered += 1
    if last != total:
        sys.exit(f"{sum(last.get(item) != n for item, n in total.items())} items lack their last change")
    print(f"{len(place)} changes, {delivered - len(place)} delivered again")


main(*sys.argv[1:])
