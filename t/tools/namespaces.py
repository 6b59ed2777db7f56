#!/usr/bin/env python3
"""namespaces.py PORT HOME: two owners go through the API of a server that isolates, with the same names and tokens.

Each writes its own name into items, tags, policies and backups.  No answer may have a qualified name, or the name of the other owner.
"""
import json
import pathlib
import re
import sys
import time
import urllib.error
import urllib.request

PORT, HOME = sys.argv[1], pathlib.Path(sys.argv[2])
LONG, OWNERS = "L" * 255, ("annika", "bertram")
STREAMS = ("DescribeStream", "GetRecords", "GetShardIterator", "ListStreams")
OPERATIONS = pathlib.Path(__file__).parents[2] / "cmd/ddb-router/api_ops.c"
KEY = {"id": {"S": "1"}}
SCHEMA = {"BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
          "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}
called = set()


def until(get):
    end = time.monotonic() + 60
    while not (found := get()):
        assert time.monotonic() < end, "still waiting"
        time.sleep(0.05)
    return found


class Owner:
    def __init__(self, name, key, region):
        self.name, self.key, self.region = name, key, region
        self.item = {**KEY, "who": {"S": name}}

    def arn(self, table):
        return f"arn:aws:dynamodb:{self.region}:000000000000:table/{table}"

    def send(self, op, **body):
        headers = {"X-Amz-Target": f"DynamoDB{'Streams' if op in STREAMS else ''}_20120810.{op}",
                   "Authorization": f"AWS4-HMAC-SHA256 Credential={self.key}/20270101/{self.region}/dynamodb/aws4_request, Signature=0"}
        try:
            answer = urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{PORT}/", json.dumps(body).encode(), headers))
        except urllib.error.HTTPError as e:
            answer = e
        text = answer.read().decode()
        assert answer.status < 500, (self.name, op, text)
        assert not re.search(r"@[\w.+-]*:(?!\")", text) and not any(o in text for o in OWNERS if o != self.name), (self.name, op, text)
        called.add(op)
        return json.loads(text or "{}")

    def ok(self, op, **body):
        answer = self.send(op, **body)
        assert "__type" not in answer, (self.name, op, answer)
        return answer

    def refused(self, error, op, **body):
        answer = self.send(op, **body)
        assert answer.get("__type", "").endswith(f"#{error}Exception"), (self.name, op, answer)
        return answer.get("message")

    def active(self, table):
        until(lambda: self.ok("DescribeTable", TableName=table)["Table"]["TableStatus"] == "ACTIVE")

    def has_only_its_item(self, table, **more):
        assert self.ok("Scan", TableName=table, **more)["Items"] == [self.item]


def tables(o):
    index = {"IndexName": "by-who", "KeySchema": [{"AttributeName": "who", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
    who = {"AttributeDefinitions": [*SCHEMA["AttributeDefinitions"], {"AttributeName": "who", "AttributeType": "S"}]}
    made = o.ok("CreateTable", TableName=LONG, **{**SCHEMA, **who}, GlobalSecondaryIndexes=[index])["TableDescription"]
    assert (made["TableName"], made["TableArn"]) == (LONG, o.arn(LONG))
    for name in ("orders", f"of-{o.name}"):
        o.ok("CreateTable", TableName=name, **SCHEMA)
    assert o.refused("ResourceInUse", "CreateTable", TableName="orders", **SCHEMA) == "Table already exists: orders"
    assert o.refused("ResourceNotFound", "DescribeTable", TableName="none") == "Requested resource not found: Table: none not found"
    o.active(LONG)
    stream = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}
    o.streams = [o.ok("UpdateTable", TableName=t, StreamSpecification=stream)["TableDescription"]["LatestStreamArn"] for t in (LONG, "orders")]
    o.active(LONG), o.active("orders")
    o.ok("TagResource", ResourceArn=o.arn(LONG), Tags=[{"Key": o.name, "Value": ""}, {"Key": "gone", "Value": ""}])
    o.ok("UntagResource", ResourceArn=o.arn(LONG), TagKeys=["gone"])
    o.ok("UpdateTimeToLive", TableName=LONG, TimeToLiveSpecification={"Enabled": True, "AttributeName": o.name})
    o.ok("PutResourcePolicy", ResourceArn=o.arn(LONG), Policy=json.dumps({"Version": "2012-10-17", "Statement": [{
        "Sid": o.name, "Effect": "Allow", "Principal": {"AWS": "000000000000"}, "Action": "dynamodb:GetItem", "Resource": o.arn(LONG)}]}))
    for table in (LONG, f"of-{o.name}"):
        o.ok("UpdateContributorInsights", TableName=table, ContributorInsightsAction="ENABLE")
    assert "cannot have replicas" in o.refused("Validation", "UpdateTable", TableName=LONG, ReplicaUpdates=[{"Create": {"RegionName": "eu-west-3"}}])


def settings(o):
    assert o.ok("ListTables") == {"TableNames": [LONG, f"of-{o.name}", "orders"]}
    assert o.ok("ListTables", Limit=1) == {"TableNames": [LONG], "LastEvaluatedTableName": LONG}
    assert o.ok("ListTables", Limit=2, ExclusiveStartTableName=LONG) == {"TableNames": [f"of-{o.name}", "orders"]}
    assert o.ok("ListTagsOfResource", ResourceArn=o.arn(LONG))["Tags"] == [{"Key": o.name, "Value": ""}]
    assert o.ok("DescribeTimeToLive", TableName=LONG)["TimeToLiveDescription"]["AttributeName"] == o.name
    assert o.name in o.ok("GetResourcePolicy", ResourceArn=o.arn(LONG))["Policy"]
    first = o.ok("ListContributorInsights", MaxResults=1)
    rest = o.ok("ListContributorInsights", NextToken=first["NextToken"])
    assert [s["TableName"] for page in (first, rest) for s in page["ContributorInsightsSummaries"]] == [LONG, f"of-{o.name}"]
    o.ok("DeleteResourcePolicy", ResourceArn=o.arn(LONG))


def writes(o):
    units, new = {"ReturnConsumedCapacity": "INDEXES"}, {"ConditionExpression": "attribute_not_exists(id)"}
    assert o.ok("PutItem", TableName=LONG, Item=o.item, **new, **units)["ConsumedCapacity"]["TableName"] == LONG
    o.ok("UpdateItem", TableName=o.arn("orders"), Key=KEY, UpdateExpression="SET who = :w", ExpressionAttributeValues={":w": o.item["who"]}, **new)
    o.ok("DeleteItem", TableName="orders", Key=KEY)
    o.ok("BatchWriteItem", RequestItems={t: [{"PutRequest": {"Item": o.item}}] for t in (LONG, "orders")}, **units)
    token = {"ClientRequestToken": "t" * 36}
    o.ok("TransactWriteItems", **token, TransactItems=[{"Put": {"TableName": t, "Item": o.item}} for t in (LONG, "orders")], **units)
    o.refused("IdempotentParameterMismatch", "TransactWriteItems", **token, TransactItems=[{"Put": {"TableName": LONG, "Item": KEY}}])
    o.ok("ExecuteTransaction", ClientRequestToken="u", **units,
         TransactStatements=[{"Statement": f"UPDATE orders SET who = '{o.name}' WHERE id = '1'"}])


def reads(o):
    units, select = {"ReturnConsumedCapacity": "INDEXES"}, {"Statement": f"SELECT * FROM \"{LONG}\" WHERE id = '1'"}
    assert o.ok("GetItem", TableName=LONG, Key=KEY, **units)["Item"] == o.item
    o.has_only_its_item("orders", **units)
    o.has_only_its_item(LONG, IndexName="by-who", **units)
    assert o.ok("Query", TableName=LONG, KeyConditionExpression="id = :i", ExpressionAttributeValues={":i": KEY["id"]}, **units)["Items"] == [o.item]
    assert o.ok("BatchGetItem", RequestItems={LONG: {"Keys": [KEY]}}, **units)["Responses"] == {LONG: [o.item]}
    assert o.ok("TransactGetItems", TransactItems=[{"Get": {"TableName": LONG, "Key": KEY}}], **units)["Responses"] == [{"Item": o.item}]
    assert o.ok("ExecuteStatement", **select, **units)["Items"] == [o.item]
    assert o.ok("BatchExecuteStatement", Statements=[select], **units)["Responses"] == [{"TableName": LONG, "Item": o.item}]


def vectors(o):
    index = {"IndexName": "near", "VectorAttribute": {"AttributeName": "v"}, "Dimensions": 1, "DistanceFunction": "EUCLIDEAN",
             "Projection": {"ProjectionType": "ALL"}}
    o.ok("CreateTable", TableName="V" * 255, **SCHEMA, VectorIndexes=[index])
    o.active("V" * 255)
    o.ok("PutItem", TableName="V" * 255, Item={**o.item, "v": {"L": [{"N": "1"}]}}, ReturnConsumedCapacity="INDEXES")
    found = o.ok("SearchVectors", TableName="V" * 255, IndexName="near", SearchVector=[{"N": "0"}], TopK=5, ReturnConsumedCapacity="INDEXES")
    assert [r["Item"] for r in found["SearchResults"]] == [o.item]


def read_stream(o, arn):
    shard = o.ok("DescribeStream", StreamArn=arn)["StreamDescription"]["Shards"][0]["ShardId"]
    o.iterator = o.ok("GetShardIterator", StreamArn=arn, ShardId=shard, ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
    assert o.ok("GetRecords", ShardIterator=o.iterator)["Records"][0]["dynamodb"]["NewImage"] == o.item


def streams(o):
    first = o.ok("ListStreams", Limit=1)
    rest = o.ok("ListStreams", ExclusiveStartStreamArn=first["LastEvaluatedStreamArn"])
    assert sorted(s["StreamArn"] for s in first["Streams"] + rest["Streams"]) == o.streams
    assert [s["TableName"] for s in o.ok("ListStreams", TableName=LONG)["Streams"]] == [LONG]
    o.ok("DeleteTable", TableName="orders")
    until(lambda: "orders" not in o.ok("ListTables")["TableNames"])
    for arn in o.streams:
        read_stream(o, arn)
    assert len(o.ok("ListStreams")["Streams"]) == 2


def archive(o):
    o.ok("UpdateContinuousBackups", TableName=LONG, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    o.backup = o.ok("CreateBackup", TableName=LONG, BackupName=o.name)["BackupDetails"]["BackupArn"]
    until(lambda: o.ok("DescribeBackup", BackupArn=o.backup)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    o.ok("DescribeContinuousBackups", TableName=LONG)
    o.ok("RestoreTableFromBackup", BackupArn=o.backup, TargetTableName="R" * 255)
    o.ok("RestoreTableToPointInTime", SourceTableName=LONG, TargetTableName="latest", UseLatestRestorableTime=True)
    o.export = o.ok("ExportTableToPointInTime", TableArn=o.arn(LONG), S3Bucket=o.name, ClientToken="t")["ExportDescription"]["ExportArn"]
    until(lambda: o.ok("DescribeExport", ExportArn=o.export)["ExportDescription"]["ExportStatus"] == "COMPLETED")
    summary = next((HOME / "buckets" / o.name).glob("**/manifest-summary.json"))
    assert "@" not in summary.read_text()
    source = {"S3Bucket": o.name, "S3KeyPrefix": f"AWSDynamoDB/{summary.parent.name}/data"}
    asked = {"S3BucketSource": source, "InputFormat": "DYNAMODB_JSON", "InputCompressionType": "GZIP", "ClientToken": "t",
             "TableCreationParameters": {"TableName": "I" * 255, **SCHEMA}}
    o.imported = o.ok("ImportTable", **asked)["ImportTableDescription"]["ImportArn"]
    assert o.ok("ImportTable", **asked)["ImportTableDescription"]["ImportArn"] == o.imported
    until(lambda: o.ok("DescribeImport", ImportArn=o.imported)["ImportTableDescription"]["ImportStatus"] == "COMPLETED")
    asked = {"TableName": "I" * 255, "InputS3Configuration": {**source, "InputFormat": "DYNAMODB_JSON"}, "ClientToken": "t",
             "OutputS3Configuration": {"S3Bucket": o.name, "OutputType": ["ERROR"]}}
    o.active("I" * 255)
    o.bulk = o.ok("StartBulkPutItems", **asked)["BulkOperationDescription"]["BulkOperationArn"]
    assert o.ok("StartBulkPutItems", **asked)["BulkOperationDescription"]["BulkOperationArn"] == o.bulk
    until(lambda: o.ok("DescribeBulkOperation", BulkOperationArn=o.bulk)["BulkOperationDescription"]["BulkOperationStatus"] == "COMPLETED")
    for table in ("R" * 255, "latest", "I" * 255):
        o.active(table)
        o.has_only_its_item(table)


def lists_of_jobs(o):
    for only in ({}, {"TableName": LONG}):
        assert [b["BackupArn"] for b in o.ok("ListBackups", **only)["BackupSummaries"]] == [o.backup]
    for only in ({}, {"TableArn": o.arn(LONG)}):
        assert [e["ExportArn"] for e in o.ok("ListExports", **only)["ExportSummaries"]] == [o.export]
    assert [i["ImportArn"] for i in o.ok("ListImports")["ImportSummaryList"]] == [o.imported]
    assert [b["BulkOperationArn"] for b in o.ok("ListBulkOperations")["BulkOperationsSummaryList"]] == [o.bulk]


def what_the_other_has(o):
    other = o.other
    o.refused("BackupNotFound", "DescribeBackup", BackupArn=other.backup)
    o.refused("BackupNotFound", "DeleteBackup", BackupArn=other.backup)
    o.refused("BackupNotFound", "RestoreTableFromBackup", BackupArn=other.backup, TargetTableName="stolen")
    o.refused("ExportNotFound", "DescribeExport", ExportArn=other.export)
    o.refused("ImportNotFound", "DescribeImport", ImportArn=other.imported)
    for op in ("DescribeBulkOperation", "CancelBulkOperation"):
        o.refused("ResourceNotFound", op, BulkOperationArn=other.bulk)
    o.refused("ResourceNotFound", "GetItem", TableName=f"of-{other.name}", Key=KEY)
    o.refused("ResourceNotFound", "GetRecords", ShardIterator=other.iterator)
    for arn in other.streams:
        o.refused("ResourceNotFound", "DescribeStream", StreamArn=arn)


def many_tables(o):
    """More than a page of them, in many namespaces that begin alike."""
    for n in range(10):
        neighbour = Owner(o.name, o.key + "x" * (n + 1), o.region)
        names = [f"t{i:03}" for i in range(101 if n == 0 else 3)]
        for name in names:
            neighbour.ok("CreateTable", TableName=name, **SCHEMA)
        assert neighbour.ok("ListTables") == {"TableNames": names[:100], **({"LastEvaluatedTableName": "t099"} if n == 0 else {})}
    assert not any(name.startswith("t0") for name in o.ok("ListTables")["TableNames"])


def deletions(o):
    o.ok("DeleteBackup", BackupArn=o.backup)
    o.ok("DeleteTable", TableName=LONG)
    until(lambda: "Table" not in o.send("DescribeTable", TableName=LONG))
    assert [b["BackupName"] for b in o.ok("ListBackups", BackupType="ALL")["BackupSummaries"]] == [f"{LONG}$DeletedTableBackup"]


def all_other_operations(o):
    for op in OTHERS:
        for table in ("latest", "none"):
            o.send(op, TableName=table, GlobalTableName=table)


# The first key is plain; the second is too long to stand in a qualified name, and has other characters.
a, b = Owner(OWNERS[0], "key", "us-east-1"), Owner(OWNERS[1], "k=" * 50, "a-region-with-a-name-of-more-than-32-letters")
a.other, b.other = b, a
assert Owner(a.name, "", a.region).ok("ListTables") == {"TableNames": []}
for key in ("worker #1", "k" * 129):
    Owner(a.name, key, a.region).refused("UnrecognizedClient", "ListTables")
for step in (tables, settings, writes, reads, vectors, streams, archive, lists_of_jobs, what_the_other_has, many_tables, deletions):
    step(a), step(b)
OTHERS = sorted(set(re.findall(r'^\t(?!TESTING)[A-Z]+\("(\w+)"', OPERATIONS.read_text(), re.M)) - called)
all_other_operations(a), all_other_operations(b)
print(len(called), "operations")
