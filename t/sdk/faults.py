#!/usr/bin/python3
"""Unmodified boto3 gets through each kind of ddb-fault(1).  t/1030-fault.bats has made the tables."""
import json
import os
import unittest
import urllib.request

import boto3
from botocore.config import Config

ENDPOINT = os.environ["AWS_ENDPOINT_URL"]
client = boto3.client("dynamodb", endpoint_url=ENDPOINT)
table = boto3.resource("dynamodb", endpoint_url=ENDPOINT).Table("ondemand")


def faults(verb, **body):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"{ENDPOINT}/_ddb/faults/{verb}", json.dumps(body).encode()) as answer:
        return json.load(answer)


def hits():
    return [fault["Hits"] for fault in faults("list")["Faults"]]


def add_one(name, table_name="ondemand"):
    return {"TableName": table_name, "Key": {"id": {"S": name}, "sk": {"S": "py"}}, "UpdateExpression": "ADD n :1",
            "ExpressionAttributeValues": {":1": {"N": "1"}}}


def count(name, table_name="ondemand", consistent=True):
    answer = client.get_item(TableName=table_name, Key=add_one(name)["Key"], ConsistentRead=consistent)
    return int(answer["Item"]["n"]["N"]) if "Item" in answer else 0


def retries(answer):
    return answer["ResponseMetadata"]["RetryAttempts"]


class Faults(unittest.TestCase):
    def tearDown(self):
        faults("clear")

    def test_refusals_are_retried_and_write_once(self):
        for kind, name in [("throttle", "ondemand"), ("throttle", "provisioned"), ("error", "ondemand"), ("unavailable", "ondemand")]:
            faults("add", Kind=kind, TableName=name, Count=2)
            self.assertEqual(retries(client.update_item(**add_one(kind, name))), 2)
            self.assertEqual(count(kind, name), 1)
        self.assertEqual(hits(), [2, 2, 2, 2])

    def test_a_lost_answer_counts_twice_without_a_token(self):
        faults("add", Kind="lose-answer", Operation="UpdateItem", Count=1)
        faults("add", Kind="lose-answer", Operation="TransactWriteItems", Count=1)
        self.assertEqual(retries(client.update_item(**add_one("lost"))), 1)
        self.assertEqual(retries(client.transact_write_items(TransactItems=[{"Update": add_one("token")}])), 1)
        self.assertEqual((count("lost"), count("token"), hits()), (2, 1, [1, 1]))

    def test_the_batch_writer_sends_unprocessed_items_again(self):
        faults("add", Kind="unprocessed", Share=0.5)
        with table.batch_writer() as writer:
            for i in range(60):
                writer.put_item(Item={"id": "batch", "sk": f"py{i}"})
        self.assertEqual(table.query(KeyConditionExpression="id = :id", ExpressionAttributeValues={":id": "batch"})["Count"], 60)
        self.assertGreater(hits()[0], 20)

    def test_conflicts_are_the_applications_to_retry(self):
        faults("add", Kind="conflict", Count=2)
        with self.assertRaises(client.exceptions.TransactionConflictException):
            client.update_item(**add_one("conflict"))
        with self.assertRaises(client.exceptions.TransactionCanceledException) as caught:
            client.transact_write_items(TransactItems=[{"Update": add_one("conflict")}])
        self.assertEqual([reason["Code"] for reason in caught.exception.response["CancellationReasons"]], ["TransactionConflict"])
        client.transact_write_items(TransactItems=[{"Update": add_one("conflict")}])
        self.assertEqual((count("conflict"), hits()), (1, [2]))

    def test_a_delayed_read_times_out_and_is_retried(self):
        impatient = boto3.client("dynamodb", endpoint_url=ENDPOINT, config=Config(read_timeout=1))
        faults("add", Kind="delay", Milliseconds=120000, Count=1)
        self.assertGreaterEqual(retries(impatient.get_item(TableName="ondemand", Key=add_one("late")["Key"])), 1)
        self.assertEqual(hits(), [1])

    def test_a_reader_that_polls_gets_past_stale_reads(self):
        faults("add", Kind="stale", Milliseconds=3600000, Count=2)
        client.update_item(**add_one("stale"))
        self.assertEqual([count("stale"), *(count("stale", consistent=False) for _ in range(3))], [1, 0, 0, 1])
        self.assertEqual(hits(), [2])


unittest.main()
