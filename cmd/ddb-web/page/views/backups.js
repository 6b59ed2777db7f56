// The backups of one table or of all, and point-in-time recovery.
import { call, poll } from "../api.js";
import { bytes, dateTime } from "../core/format.js";
import { go, reload, tableHref } from "../route.js";
import { refreshTableNames } from "../table_names.js";
import { button, field, nameInput } from "../ui/controls.js";
import { ask } from "../ui/dialog.js";
import { div, h, update } from "../ui/dom.js";
import { card, grid, heading, setting } from "../ui/layout.js";
import { emptyState, later, showError, statusBadge } from "../ui/messages.js";

const ROWS_MAX = 300;

/** @param {View} view @param {string} table */
function askToCreate(view, table) {
  const name = nameInput(`${table.slice(0, 240)}-${dateTime(Date.now() / 1000).slice(0, 10)}`);
  ask(view, {
    title: `Back up ${table}`,
    fields: field("Backup name", name),
    verb: "Create backup",
    command: () => ({ name: "backup", operands: [table], options: ["--name", name.value] }),
    run: () => call("CreateBackup", { TableName: table, BackupName: name.value }).then(reload),
  });
}

/** @param {View} view @param {Backup} backup */
function askToRestore(view, { TableName: table, BackupArn, BackupName }) {
  const name = nameInput(`${table.slice(0, 240)}-restored`);
  ask(view, {
    title: `Restore ${BackupName}`,
    text: "A restore creates a new table, and changes no other.",
    fields: field("New table", name),
    verb: "Restore",
    command: () => ({ name: "restore", operands: [BackupArn], options: ["--as", name.value] }),
    async run() {
      await call("RestoreTableFromBackup", { BackupArn, TargetTableName: name.value });
      refreshTableNames();
      go(tableHref(name.value));
    },
  });
}

/** @param {View} view @param {Backup} backup */
function askToDelete(view, { BackupArn, BackupName }) {
  ask(view, {
    title: `Delete the backup ${BackupName}?`,
    text: "This cannot be undone.",
    verb: "Delete backup",
    danger: true,
    command: () => ({ name: "backup", operands: [BackupArn], options: ["--delete"] }),
    run: () => call("DeleteBackup", { BackupArn }).then(reload),
  });
}

/** @param {string | undefined} table @param {AbortSignal} signal */
async function listBackups(table, signal) {
  const all = [];
  let after;
  do {
    /** @type {Answers["ListBackups"]} */
    const page = await call("ListBackups", { TableName: table, ExclusiveStartBackupArn: after }, signal);
    all.push(...(page.BackupSummaries ?? []));
    after = page.LastEvaluatedBackupArn;
  } while (after);
  return all.sort((a, b) => b.BackupCreationDateTime - a.BackupCreationDateTime);
}

/** @param {View} view @param {Backup[]} backups */
function backupGrid(view, backups) {
  if (backups.length === 0)
    return emptyState("clock", "No backups", "A backup keeps a table as it is now, until you delete the backup.");
  const rows = backups
    .slice(0, ROWS_MAX)
    .map((backup) => [
      h("span", { title: backup.BackupArn }, backup.BackupName),
      backup.TableName,
      statusBadge(backup.BackupStatus),
      dateTime(backup.BackupCreationDateTime),
      bytes(backup.BackupSizeBytes),
      !view.session.read_only &&
        backup.BackupStatus === "AVAILABLE" && [
          button("Restore", () => askToRestore(view, backup), "quiet"),
          button("Delete", () => askToDelete(view, backup), "quiet danger"),
        ],
    ]);
  return [
    grid([["Name"], ["Table"], ["Status"], ["Created"], ["Size", "number"], ["", "actions"]], rows),
    backups.length > ROWS_MAX &&
      div("pad muted", `These are the newest ${ROWS_MAX} of ${backups.length}. The command below lists all.`),
  ];
}

/** @param {View} view @param {string} [table] */
async function backupList(view, table) {
  let backups = await listBackups(table, view.signal);
  const [list, errors] = [div("", backupGrid(view, backups)), div()];
  void poll({ ms: 1000, signal: view.signal, onError: (error) => showError(errors, error) }, async () => {
    if (!backups.some((backup) => backup.BackupStatus === "CREATING")) return false;
    backups = await listBackups(table, view.signal);
    update(list, backupGrid(view, backups));
  });
  return [errors, list];
}

/** @param {View} view @param {string} table */
async function recovery(view, table) {
  const answer = await call("DescribeContinuousBackups", { TableName: table }, view.signal);
  const state = answer.ContinuousBackupsDescription.PointInTimeRecoveryDescription;
  const isOn = state?.PointInTimeRecoveryStatus === "ENABLED";
  const word = isOn ? "off" : "on";
  const change = () =>
    ask(view, {
      title: `Turn point-in-time recovery ${word}?`,
      text: isOn
        ? "The table can then no longer be restored to an earlier time."
        : "The server keeps every change of the table for 35 days.",
      verb: `Turn ${word}`,
      danger: isOn,
      command: () => ({ name: "recovery", operands: [table, word] }),
      run: () =>
        call("UpdateContinuousBackups", {
          TableName: table,
          PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: !isOn },
        }).then(reload),
    });
  const text = isOn
    ? [
        h("code", {}, "ddb restore"),
        ` reaches any time from ${dateTime(state.EarliestRestorableDateTime)} to ${dateTime(state.LatestRestorableDateTime)}.`,
      ]
    : "With recovery, the table can be restored to any second of the last days.";
  return setting(isOn ? "ENABLED" : "DISABLED", text, !view.session.read_only && button(`Turn ${word}`, change));
}

/** @param {View} view @param {Table} table */
export function backupsView(view, { TableName: table }) {
  view.showCommand({ name: "backup", operands: [table], options: ["--list"] });
  return [
    card(
      "On-demand backups",
      !view.session.read_only && button("Create backup", () => askToCreate(view, table)),
      later(backupList(view, table)),
    ),
    card("Point-in-time recovery", null, later(recovery(view, table))),
  ];
}

/** @param {View} view */
export function allBackupsView(view) {
  view.showCommand({ name: "backup", options: ["--list"] });
  view.show(heading("Backups", "Of all tables, also of dropped ones"), later(backupList(view)));
}
