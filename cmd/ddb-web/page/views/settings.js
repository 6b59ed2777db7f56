// The description of a table, its time to live, and dropping it.
import { call } from "../api.js";
import { bytes, count, dateTime, figure, words } from "../core/format.js";
import { countExpired } from "../core/sample.js";
import { keysOf } from "../core/schema.js";
import { rawCommand } from "../core/shell.js";
import { go, href, reload } from "../route.js";
import { caution } from "../ui/caution.js";
import { button, field, input } from "../ui/controls.js";
import { ask, dialog } from "../ui/dialog.js";
import { div, h, span } from "../ui/dom.js";
import { card, facts, keyLabels, setting } from "../ui/layout.js";
import { later, statusBadge, toast } from "../ui/messages.js";
import { capacityText } from "./tables.js";

/** @param {View} view
 * @param {string} table
 * @param {string | undefined} present  the attribute, if time to live is on */
function askForTimeToLive(view, table, present) {
  const name = input({ required: true, value: present });
  const word = present ? "off" : "on";
  ask(view, {
    title: `Turn time to live ${word}?`,
    text: present
      ? "Items will no longer expire."
      : "The server will delete each item whose attribute is a past time, in seconds since 1970.",
    fields: !present && field("Attribute", name),
    caution: present
      ? undefined
      : caution(table, (items) => {
          const expired = countExpired(items, name.value.trim(), Date.now() / 1000);
          return (
            expired > 0 &&
            `Of ${count(items.length, "sampled item")}, ${expired} would be deleted now, because ${name.value} is in the past.`
          );
        }),
    verb: `Turn ${word}`,
    command: () =>
      present
        ? { name: "ttl", operands: [table], options: ["--off"] }
        : { name: "ttl", operands: [table, name.value.trim() || "ATTRIBUTE"] },
    run: () =>
      call("UpdateTimeToLive", {
        TableName: table,
        TimeToLiveSpecification: { Enabled: !present, AttributeName: present ?? name.value.trim() },
      }).then(reload),
  });
}

/** @param {View} view @param {string} table */
async function timeToLive(view, table) {
  const { TimeToLiveDescription: state } = await call("DescribeTimeToLive", { TableName: table }, view.signal);
  const name = state.TimeToLiveStatus.startsWith("ENABL") ? state.AttributeName : undefined;
  return setting(
    state.TimeToLiveStatus,
    name ? ["An item expires at the time in its attribute ", h("code", {}, name), "."] : "Items do not expire.",
    !view.session.read_only && button(name ? "Turn off" : "Turn on", () => askForTimeToLive(view, table, name)),
  );
}

/** @param {View} view @param {string} table */
function askToEndStream(view, table) {
  const request = { TableName: table, StreamSpecification: { StreamEnabled: false } };
  ask(view, {
    title: "Disable the stream?",
    text: "Triggers and all other readers of this stream get no further changes.",
    verb: "Disable stream",
    danger: true,
    command: () => rawCommand("UpdateTable", request),
    run: () => call("UpdateTable", request).then(reload),
  });
}

/** @param {View} view @param {string} table */
function askToDrop(view, table) {
  const name = input({ required: true });
  ask(view, {
    title: `Drop the table ${table}?`,
    text: `This deletes the table at ${view.session.endpoint}, with all its items and indexes.`,
    fields: field("Type the table's name to confirm", name),
    verb: "Drop table",
    danger: true,
    command: () => ({ name: "drop", operands: [table] }),
    async run() {
      if (name.value.trim() !== table) throw new Error(`The name is not ${table}, so nothing was dropped.`);
      await call("DeleteTable", { TableName: table });
      toast(`The table ${table} is dropped.`);
      go(href(["tables"]));
    },
  });
}

/** @param {View} view @param {Table} table */
export function settingsView(view, table) {
  const [partition, sort] = keyLabels(keysOf(table));
  const stream = table.StreamSpecification;
  const isProtected = table.DeletionProtectionEnabled;
  const showJson = () => dialog(`Description of ${table.TableName}`, h("pre", {}, JSON.stringify(table, null, 2)));
  return div(
    "stack narrow",
    card(
      "Description",
      button("Show JSON", showJson, "quiet"),
      div(
        "pad",
        facts({
          Status: statusBadge(table.TableStatus),
          "Partition key": partition,
          "Sort key": sort ?? "None",
          Items: figure(table.ItemCount),
          Size: bytes(table.TableSizeBytes),
          Capacity: capacityText(table),
          Stream: stream?.StreamEnabled ? words(stream.StreamViewType ?? "on") : "Off",
          Replicas: table.Replicas?.map((replica) => replica.RegionName).join(", "),
          "Deletion protection": isProtected ? "On" : "Off",
          Created: dateTime(table.CreationDateTime),
          ARN: table.TableArn && span("mono", table.TableArn),
        }),
      ),
    ),
    card("Time to live", null, later(timeToLive(view, table.TableName))),
    !view.session.read_only &&
      stream?.StreamEnabled &&
      card(
        "Stream",
        null,
        setting(
          "ENABLED",
          "It keeps the changes of 24 hours.",
          button("Disable stream", () => askToEndStream(view, table.TableName)),
        ),
      ),
    !view.session.read_only &&
      card(
        "Drop the table",
        null,
        div(
          "row pad",
          span(
            "grow",
            isProtected
              ? "Deletion protection is on, so the table cannot be dropped."
              : "Its items and indexes are deleted. Its backups stay.",
          ),
          !isProtected && button("Drop table", () => askToDrop(view, table.TableName), "danger"),
        ),
      ),
  );
}
