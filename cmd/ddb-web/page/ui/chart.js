// A line chart of the last minutes.
import { figure, timeOfDay } from "../core/format.js";
import { div, fill, h, span, svg } from "./dom.js";

/** @typedef {{member: Exclude<keyof Traffic, "time">, unit: string, tone: string}} Series */

const SPAN_MS_MIN = 30000;

/** The next of 1, 2, 5, 10, 20 and so on.
 * @param {number} n */
function roundUp(n) {
  const power = 10 ** Math.floor(Math.log10(n));
  return power * ([1, 2, 5].find((factor) => factor * power >= n) ?? 10);
}

/** @param {string} title @param {Series[]} series */
export function chart(title, series) {
  const [figures, scale, axis, moment] = [div("figures"), span("scale"), div("axis"), span("muted")];
  const plot = svg("svg", {
    class: "plot",
    viewBox: "0 0 100 100",
    preserveAspectRatio: "none",
    "aria-hidden": "true",
  });
  let samples = /** @type {Traffic[]} */ ([]);
  let pointerX = /** @type {number | undefined} */ (undefined);

  function draw() {
    const times = samples.map((sample) => Date.parse(sample.time));
    const end = times.at(-1) ?? 0;
    const spanMs = Math.max(SPAN_MS_MIN, end - (times[0] ?? 0));
    const xs = times.map((time) => 100 - (100 * (end - time)) / spanMs);
    const top = roundUp(Math.max(1, ...samples.flatMap((sample) => series.map(({ member }) => sample[member]))));
    const chosen = xs.findIndex((x) => x >= Math.min(pointerX ?? 100, 100));
    const isPointed = pointerX !== undefined && chosen >= 0;
    const lines = series.map(({ member, tone }) => {
      const line = `M${samples.map((sample, i) => `${xs[i]} ${100 - (100 * sample[member]) / top}`).join("L")}`;
      return (
        samples.length > 0 &&
        svg(
          "g",
          { class: tone },
          svg("path", { class: "area", d: `${line}V100H${xs[0]}z` }),
          svg("path", { class: "line", d: line }),
        )
      );
    });
    fill(
      plot,
      svg("path", { class: "rule", d: `M0 0H100M0 50H100M0 100H100${isPointed ? `M${xs[chosen]} 0V100` : ""}` }),
      lines,
    );
    fill(
      figures,
      series.map(({ member, unit, tone }) =>
        span(tone, h("strong", {}, figure(samples[chosen]?.[member])), ` ${unit}`),
      ),
    );
    fill(moment, isPointed && timeOfDay(samples[chosen].time));
    fill(scale, figure(top));
    fill(
      axis,
      span("", spanMs < 120000 ? `${Math.round(spanMs / 1000)} s ago` : `${Math.round(spanMs / 60000)} min ago`),
      span("", "now"),
    );
  }
  plot.onpointermove = plot.onpointerleave = (event) => {
    const box = plot.getBoundingClientRect();
    pointerX = event.type === "pointermove" ? (100 * (event.clientX - box.left)) / box.width : undefined;
    draw();
  };
  draw();
  return {
    element: h(
      "section",
      { class: "card chart", "aria-label": title },
      div("row", h("h2", { class: "grow" }, title), moment),
      figures,
      scale,
      plot,
      axis,
    ),
    /** @param {Traffic[]} all */
    show(all) {
      samples = all;
      draw();
    },
  };
}
