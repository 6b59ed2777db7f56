// Line icons on a grid of 16.
import { svg } from "./dom.js";

const PATHS = {
  table: "M2 3h12v10H2zM2 6.5h12M6 6.5V13",
  prompt: "M2.5 4l4 4-4 4M8.5 12.5h5",
  pulse: "M1.5 8.5h3L6.5 3l3 10 2-4.5h3",
  flame: "M8 1.5c.5 3 4.5 4.5 4.5 8.5a4.5 4.5 0 0 1-9 0c0-1.5.7-2.7 1.5-3.5.3 1 .8 1.5 1.5 1.7C6.2 5.5 6.5 3.5 8 1.5z",
  cluster: "M6 2h4v4H6zM1.5 10h4v4h-4zM10.5 10h4v4h-4zM8 6v2M3.5 10V8h9v2",
  clock: "M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2zM8 5v3.3l2 1.2",
  theme: "M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2zM8 2v12M8 6l3-3M8 9.5L13 5M8 13l6-5.5",
  keyboard: "M1.5 4h13v8h-13zM4.5 6.8h.1M8 6.8h.1M11.5 6.8h.1M5.5 9.5h5",
  search: "M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9zM10.5 10.5L14 14",
  copy: "M5.5 5.5h8v8h-8zM2.5 10.5v-8h8",
  lock: "M3.5 7h9v7h-9zM5.5 7V4.5a2.5 2.5 0 0 1 5 0V7",
  plus: "M8 3.5v9M3.5 8h9",
  close: "M4.5 4.5l7 7M11.5 4.5l-7 7",
  chevron: "M6.5 4.5L10 8l-3.5 3.5",
  back: "M13 8H3M7 4L3 8l4 4",
  check: "M3 8.5l3.5 3.5L13 4.5",
  alert: "M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5v.1",
};

/** @typedef {keyof typeof PATHS} Icon */

/** @param {Icon} name */
export const icon = (name) =>
  svg("svg", { class: "icon", viewBox: "0 0 16 16", "aria-hidden": "true" }, svg("path", { d: PATHS[name] }));
