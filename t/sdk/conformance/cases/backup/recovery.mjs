// Point-in-time recovery, and restores to a time.  API reference, of UpdateContinuousBackups, DescribeContinuousBackups
// and RestoreTableToPointInTime; developer guide, point-in-time recovery.
import assert from "node:assert/strict";
import { fails, gone, like, ok, settled } from "../../flows.mjs";
import { N, OPV, S, keys, ve } from "../../tables.mjs";
import { constraint, lengthAtLeast, notNull } from "../../words.mjs";

const unsure = { unconfirmed: true };
const latest = { UseLatestRestorableTime: true };

export const tables = { "recovery-off": keys("pk", "S") };

const refused = (name, input, error, more = {}) => ({ name: `recovery: restore: ${name}`, op: "RestoreTableToPointInTime",
  in: { TargetTableName: "recovered-none", ...input }, error, ...more });
const refusals = [
  refused("a table that is not there", { SourceTableName: "nowhere", ...latest },
          { name: "TableNotFoundException", message: "Table not found: nowhere" }),
  refused("recovery is off", { SourceTableName: "recovery-off", ...latest },
          { name: "PointInTimeRecoveryUnavailableException",
            message: "Point in time recovery is not enabled for table 'recovery-off'" }),
  refused("no target", { SourceTableName: "recovery-off", TargetTableName: undefined, ...latest },
          constraint(null, "targetTableName", notNull)),
  refused("a target of two characters", { SourceTableName: "recovery-off", TargetTableName: "ab", ...latest },
          constraint("ab", "targetTableName", lengthAtLeast(3))),
  refused("no source", latest, ve(`${OPV}One of SourceTableName and SourceTableArn must be specified`), unsure),
  refused("no time", { SourceTableName: "recovery-off" },
          ve(`${OPV}One of RestoreDateTime and UseLatestRestorableTime must be specified`), unsure),
];

async function recovery(TableName) {
  const { ContinuousBackupsDescription: d } = await ok("DescribeContinuousBackups", { TableName });
  return d.PointInTimeRecoveryDescription;
}

// Whole seconds, because the SDK sends no others.
const second = () => Math.floor(Date.now() / 1000) * 1000;
const next = async () => {
  for (const now = second(); second() === now;)
    await new Promise((resolve) => setTimeout(resolve, 20));
};

async function reached(TableName, is) {
  while (!is(await recovery(TableName)))
    await new Promise((resolve) => setTimeout(resolve, 100));
}

async function enabled(TableName, days) {
  await ok("CreateTable", { TableName, ...keys("pk", "S"), BillingMode: "PAY_PER_REQUEST" });
  await settled(TableName);
  const PointInTimeRecoverySpecification = { PointInTimeRecoveryEnabled: true, RecoveryPeriodInDays: days };
  return ok("UpdateContinuousBackups", { TableName, PointInTimeRecoverySpecification });
}

const flow = (name, f, more) => ({ name: `recovery: ${name}`, ...more, run: ({ key }) => f(`recover-${key}`) });
const flows = [
  flow("a table is restored as it was at a time", async (TableName) => {
    await enabled(TableName);
    await reached(TableName, (r) => r.EarliestRestorableDateTime < r.LatestRestorableDateTime);
    await ok("PutItem", { TableName, Item: { pk: S("a"), v: N(1) } });
    await next();
    const RestoreDateTime = new Date(second());
    await next();
    await ok("PutItem", { TableName, Item: { pk: S("a"), v: N(2) } });
    await ok("PutItem", { TableName, Item: { pk: S("b") } });
    await reached(TableName, (r) => r.LatestRestorableDateTime >= RestoreDateTime);

    const TargetTableName = `${TableName}-2`;
    const { TableDescription: t } = await ok("RestoreTableToPointInTime", { SourceTableName: TableName, TargetTableName, RestoreDateTime });
    assert.equal(t.TableStatus, "CREATING");
    like({ SourceTableArn: new RegExp(`:table/${TableName}$`), RestoreInProgress: true,
           RestoreDateTime: (d) => d.getTime() === RestoreDateTime.getTime() }, t.RestoreSummary);
    await settled(TargetTableName);
    assert.deepEqual((await ok("Scan", { TableName: TargetTableName, ConsistentRead: true })).Items, [{ pk: S("a"), v: N(1) }]);
    assert.equal((await recovery(TargetTableName)).PointInTimeRecoveryStatus, "DISABLED");
    await fails("RestoreTableToPointInTime", { SourceTableName: TableName, TargetTableName, ...latest },
                { name: "TableAlreadyExistsException", message: `Table already exists: ${TargetTableName}` });
  }),
  flow("a deleted table leaves a backup", async (TableName) => {
    await enabled(TableName);
    await ok("PutItem", { TableName, Item: { pk: S("a"), v: N(1) } });
    await ok("DeleteTable", { TableName });
    await gone(TableName);
    const { BackupSummaries: [backup, ...others] } = await ok("ListBackups", { TableName, BackupType: "SYSTEM" });
    assert.equal(others.length, 0);
    const days = (backup.BackupExpiryDateTime - backup.BackupCreationDateTime) / 86400000;
    assert.deepEqual([backup.BackupName, backup.BackupStatus, days], [`${TableName}$DeletedTableBackup`, "AVAILABLE", 35]);
    await ok("RestoreTableFromBackup", { TargetTableName: TableName, BackupArn: backup.BackupArn });
    await settled(TableName);
    assert.deepEqual((await ok("Scan", { TableName, ConsistentRead: true })).Items, [{ pk: S("a"), v: N(1) }]);
  }),
  flow("it is switched on for some days, and off", async (TableName) => {
    const { ContinuousBackupsDescription: d } = await enabled(TableName, 7);
    const time = (t) => t instanceof Date && Math.abs(t - Date.now()) < 60000;
    like({ ContinuousBackupsStatus: "ENABLED", PointInTimeRecoveryDescription: { PointInTimeRecoveryStatus: "ENABLED",
           RecoveryPeriodInDays: 7, EarliestRestorableDateTime: time, LatestRestorableDateTime: time } }, d);
    const PointInTimeRecoverySpecification = { PointInTimeRecoveryEnabled: false };
    await ok("UpdateContinuousBackups", { TableName, PointInTimeRecoverySpecification });
    assert.deepEqual(await recovery(TableName), { PointInTimeRecoveryStatus: "DISABLED" });
  }),
  flow("a time outside of the window", async (TableName) => {
    await enabled(TableName);
    for (const ago of [3600000, -3600000])
      await fails("RestoreTableToPointInTime", { SourceTableName: TableName, TargetTableName: `${TableName}-2`, RestoreDateTime: new Date(Date.now() - ago) },
                  { name: "InvalidRestoreTimeException", message: /RestoreDateTime must be between EarliestRestorableDateTime and/ });
  }, unsure),
];

export const cases = [...refusals, ...flows];
