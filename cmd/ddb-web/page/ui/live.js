// A list that follows a feed, newest first.  It keeps a bounded number of rows, and says what it has left out.
import { follow } from "../api.js";
import { count, figure } from "../core/format.js";
import { button } from "./controls.js";
import { div, fill, span, update } from "./dom.js";
import { badge, notice, showError } from "./messages.js";

const POLL_MS = 400;
const HELD_LENGTH_MAX = 8 << 20; // of the lines that wait during a pause

/** Shards and routers are read in turns, so lines do not arrive in the order of their times.
 * @param {HTMLElement} list @param {HTMLElement} row @param {number} time */
function insertByTime(list, row, time) {
  let next = list.firstElementChild;
  while (next instanceof HTMLElement && Number(next.dataset.time) > time) next = next.nextElementSibling;
  row.dataset.time = String(time);
  list.insertBefore(row, next);
}

/**
 * @template Line  what a line has as JSON
 * @param {View} view
 * @param {object} list
 * @param {"trace" | "tail"} list.feed
 * @param {Query} list.query
 * @param {string} list.noun
 * @param {number} list.rowsMax
 * @param {HTMLElement} list.rows  gets the rows
 * @param {HTMLElement} list.frame  contains `rows`
 * @param {HTMLElement} list.empty  stands in for `frame` while there are none
 * @param {(line: string) => HTMLElement} list.row
 * @param {(record: Line) => number} list.timeOf
 * @param {(record: Line) => boolean} [list.isWanted]
 */
export function liveList(view, { feed, query, noun, rowsMax, rows, frame, empty, row, timeOf, isWanted = () => true }) {
  const [state, tally, errors, gap] = [span(), span("muted"), div(), div()];
  let held = /** @type {{line: string, time: number}[]} */ ([]);
  let total = 0;
  let told = "";
  let isPaused = false;
  let isConnected = false;

  function render() {
    if (!isPaused) held.splice(0).forEach(({ line, time }) => insertByTime(rows, row(line), time));
    while (rows.childElementCount > rowsMax) rows.lastElementChild?.remove();
    const shown = rows.childElementCount;
    frame.hidden = shown === 0;
    empty.hidden = shown > 0 || errors.hasChildNodes();
    update(pause, isPaused ? "Resume" : "Pause");
    update(state, isPaused ? badge("Paused", "warn") : isConnected ? badge("Live", "good") : badge("Connecting"));
    update(tally, count(total, noun) + (total > shown ? `, ${figure(shown)} shown` : ""));
  }
  /** @param {boolean} on */
  function setPaused(on) {
    isPaused = on;
    render();
  }
  function clear() {
    held = [];
    total = 0;
    fill(rows);
    fill(gap);
    render();
  }
  /** @param {unknown} error */
  function onError(error) {
    if (error) isConnected = false;
    showError(errors, error);
    render();
  }
  const pause = button("", () => setPaused(!isPaused));
  // A row must not move away from under the keyboard.
  rows.addEventListener("keyup", () => setPaused(true));
  render();
  follow(feed, query, { ms: POLL_MS, signal: view.signal, onError }, ({ lines: all, missed, restarted, messages }) => {
    const lines = all.flatMap((line) => {
      const record = JSON.parse(line);
      return isWanted(record) ? [{ line, time: timeOf(record) }] : [];
    });
    // What a command says after its start is a warning, such as of lines that it has missed.
    if (isConnected && !restarted && messages !== told)
      update(gap, notice("warn", messages.trim().split("\n").at(-1) ?? ""));
    told = messages;
    if (restarted && query.from) clear();
    else if (restarted) fill(gap, notice("warn", `This list was interrupted, so it may lack ${noun}s.`));
    // Old lines come shard by shard, so the missed ones need not be the oldest.
    if (missed > 0 && query.from)
      update(
        gap,
        notice("warn", `This list has skipped some ${noun}s, perhaps recent ones. The command below prints all.`),
      );
    isConnected = true;
    total += missed + lines.length;
    held = [...held, ...lines].sort((a, b) => a.time - b.time).slice(-rowsMax);
    while (held.reduce((sum, { line }) => sum + line.length, 0) > HELD_LENGTH_MAX) held.shift();
  });
  return { status: [state, tally], buttons: [pause, button("Clear", clear)], content: [errors, gap, frame, empty] };
}
