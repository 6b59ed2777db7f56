"""Two tables of t/bench/large that `ddb bench` cannot write: the orders of a shop, and a queue."""
import http.client
import json
import random
import statistics
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta

from large_system import Failure, Json

BATCH_ITEMS = 25
WRITERS = 4
HEAD_READS = 21
SIGNATURE = "AWS4-HMAC-SHA256 Credential=BENCH/20260101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=0"


def orders(count: int) -> Iterator[Json]:
    """About 550 bytes each.  Names of attributes and some values repeat, ids are random, and text comes from a large vocabulary."""
    dice = random.Random(52)
    syllables = [consonant + vowel + end for consonant in "bdfghklmnprstvw" for vowel in "aeiou" for end in ("", "n", "r", "s")]
    vocabulary = ["".join(dice.choices(syllables, k=dice.randint(1, 4))) for _ in range(8000)]

    def phrase(length: int) -> str:
        return " ".join(dice.choices(vocabulary, k=length))

    def position() -> Json:
        return {"articleNumber": f"A{dice.randrange(10 ** 5):05}", "title": phrase(dice.randint(2, 6)), "amount": dice.randint(1, 9),
                "priceInCents": dice.randrange(50, 30000)}

    for _ in range(count):
        placed = datetime(2026, 1, 1) + timedelta(seconds=dice.randrange(365 * 86400))
        yield {
            "customer": f"customer/{dice.randrange(count // 2 + 1):09}",
            "order": f"order/{uuid.UUID(int=dice.getrandbits(128), version=4)}",
            "state": dice.choice(("open", "invoiced", "dispatched", "returned", "closed")),
            "paymentMethod": dice.choice(("card", "transfer", "invoice")),
            "salesChannel": dice.choice(("web", "app")),
            "currencyCode": "CHF",
            "placedAt": f"{placed.isoformat()}Z",
            "changedAt": f"{(placed + timedelta(seconds=dice.randrange(10 ** 6))).isoformat()}Z",
            "recipient": {"name": phrase(2).title(), "street": f"{phrase(1).title()} {dice.randint(1, 200)}",
                          "zip": f"{dice.randrange(10 ** 5):05}", "town": phrase(1).title(), "countryCode": "CH"},
            "positions": [position() for _ in range(dice.randint(1, 5))],
        }


class Client:
    """One connection to a cluster that accepts any key."""

    def __init__(self, port: int) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)

    def call(self, operation: str, request: Json) -> Json:
        headers = {"Authorization": SIGNATURE, "Content-Type": "application/x-amz-json-1.0", "X-Amz-Date": "20260101T000000Z",
                   "X-Amz-Target": f"DynamoDB_20120810.{operation}"}
        try:
            self.connection.request("POST", "/", json.dumps(request).encode(), headers)
            response = self.connection.getresponse()
            body = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise Failure(f"{operation}: {error}") from error
        if response.status != 200:
            raise Failure(f"{operation}: HTTP {response.status}: {body.decode(errors='replace')}")
        answer: Json = json.loads(body)
        return answer


class Queue:
    """Jobs under one partition key, `queue`, in the order of the sort key `job`."""

    def __init__(self, port: int, table: str) -> None:
        self.port, self.table = port, table

    def put(self, jobs: int) -> None:
        self.write(jobs, "PutRequest", "Item", {"payload": {"S": 10 * "0123456789"}})

    def delete(self, jobs: int) -> None:
        self.write(jobs, "DeleteRequest", "Key", {})

    def write(self, jobs: int, kind: str, member: str, attributes: Json) -> None:
        def write_share(writer: int) -> None:
            client = Client(self.port)
            for first in range(writer * BATCH_ITEMS, jobs, WRITERS * BATCH_ITEMS):
                unprocessed = {self.table: [{kind: {member: {"queue": {"S": "main"}, "job": {"N": str(job)}, **attributes}}}
                                            for job in range(first, min(first + BATCH_ITEMS, jobs))]}
                while unprocessed:
                    unprocessed = client.call("BatchWriteItem", {"RequestItems": unprocessed}).get("UnprocessedItems", {})

        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(write_share, range(WRITERS)))

    def read_head(self, client: Client, job: int) -> float:
        """Returns the milliseconds until the first job has come, however many empty pages precede it."""
        query: Json = {"TableName": self.table, "ConsistentRead": True, "Limit": 1,
                       "KeyConditions": {"queue": {"ComparisonOperator": "EQ", "AttributeValueList": [{"S": "main"}]}}}
        began = time.perf_counter()
        page = client.call("Query", query)
        while not page["Items"] and "LastEvaluatedKey" in page:
            page = client.call("Query", {**query, "ExclusiveStartKey": page["LastEvaluatedKey"]})
        took = 1000 * (time.perf_counter() - began)
        if [item["job"] for item in page["Items"]] != [{"N": str(job)}]:
            raise Failure(f"the head of {self.table} should be job {job}, and is {page['Items']}")
        return took

    def poll_head(self, job: int, seconds: float) -> tuple[float, float]:
        """Reads the head at even intervals, as a consumer does.  Returns the median and the longest time, in milliseconds."""
        client = Client(self.port)
        client.call("ListTables", {})  # connects
        times = []
        for _ in range(HEAD_READS):
            time.sleep(seconds / HEAD_READS)
            times.append(self.read_head(client, job))
        return statistics.median(times), max(times)
