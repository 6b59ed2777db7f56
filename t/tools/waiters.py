#!/usr/bin/python3
"""waiters.py ENDPOINT: boto3's waiters after CreateTable, UpdateTable with a new index, and DeleteTable.

The waiters are botocore's: boto3 uses it, and Debian's awscli contains it.  They sleep for 20 s after a question whose answer is no.  Prints
"ok", or what was asked twice.
"""
import sys

try:
    from botocore.session import get_session
except ImportError:
    from awscli.botocore.session import get_session

client = get_session().create_client("dynamodb", endpoint_url=sys.argv[1])
questions = []
client.meta.events.register("before-call.dynamodb.DescribeTable", lambda **kw: questions.append(1))
KEY = {"AttributeName": "pk", "AttributeType": "S"}
AGE = {"AttributeName": "age", "AttributeType": "N"}


def ask(what, change, waiter, name):
    change()
    questions.clear()
    client.get_waiter(waiter).wait(TableName=name)
    if len(questions) != 1:
        sys.exit("%s: asked %d times" % (what, len(questions)))


def index(name):
    client.update_table(TableName=name, AttributeDefinitions=[KEY, AGE], GlobalSecondaryIndexUpdates=[{"Create": {
        "IndexName": "by-age", "KeySchema": [{"AttributeName": "age", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}}])


for i in range(3):
    name = "waited-%d" % i
    ask("CreateTable", lambda: client.create_table(
        TableName=name, BillingMode="PAY_PER_REQUEST", AttributeDefinitions=[KEY],
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}]), "table_exists", name)
    client.put_item(TableName=name, Item={"pk": {"S": "k"}, "age": {"N": "7"}})
    ask("UpdateTable", lambda: index(name), "table_exists", name)
    ask("DeleteTable", lambda: client.delete_table(TableName=name), "table_not_exists", name)
print("ok")
