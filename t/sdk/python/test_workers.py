"""Each worker of pytest-xdist runs these tests against one `ddb local`, with its own access key; see t/1011-isolate.bats."""
import os
import pathlib
import time
import urllib.request

import boto3
import pytest

ENDPOINT, KEY, REGION = os.environ["AWS_ENDPOINT_URL"], os.environ["PYTEST_XDIST_WORKER"], "local"


def meet(point):
    """Returns when all four workers have come to this point."""
    folder = pathlib.Path(point)
    folder.mkdir(exist_ok=True)
    (folder / KEY).touch()
    while len(os.listdir(folder)) < 4:
        time.sleep(0.005)


@pytest.fixture(scope="session")
def orders():
    db = boto3.resource("dynamodb", endpoint_url=ENDPOINT, region_name=REGION, aws_access_key_id=KEY, aws_secret_access_key="any")
    return db.create_table(TableName="orders", BillingMode="PAY_PER_REQUEST", KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
                           AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}])


@pytest.fixture(autouse=True)
def reset():
    urllib.request.urlopen(f"{ENDPOINT}/_ddb/reset?key={KEY}&region={REGION}", data=b"").close()


@pytest.mark.parametrize("n", range(5))
def test_begins_without_items_and_sees_only_its_own(orders, n):
    item = {"id": "first", "by": KEY}

    orders.put_item(Item=item, ConditionExpression="attribute_not_exists(id)")
    meet(f"written-{n}")
    assert orders.scan()["Items"] == [item]
    assert orders.meta.client.list_tables()["TableNames"] == ["orders"]
