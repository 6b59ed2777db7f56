// Modal dialogs.  The browser keeps the focus inside, and Escape closes them.
import { commandBox } from "./command.js";
import { button, form, iconButton, submitButton } from "./controls.js";
import { div, fill, focusIn, h } from "./dom.js";

/** @param {string} title @param {Child[]} content */
export function dialog(title, ...content) {
  const element = h("dialog", { "aria-label": title });
  fill(element, h("header", { class: "row" }, h("h2", { class: "grow" }, title), iconButton("close", "Close", () => element.close())), content);
  element.addEventListener("close", () => element.remove());
  document.body.append(element);
  element.showModal();
  return element;
}

/** Ask before a change.  The dialog stays open if the change fails.
 * @param {View} view
 * @param {{title: string, text?: Child, fields?: Child, verb: string, danger?: boolean, command: () => Command, run: () => Promise<void>}} change */
export function ask(view, { title, text, fields, verb, danger, command, run }) {
  const place = div();
  const showCommand = () => fill(place, commandBox(view.session, command()));
  const close = () => element.close();
  const element = dialog(title, form(() => run().then(close), (errors) => [
    text && h("p", {}, text), fields, place, errors,
    div("row end", button("Cancel", close), submitButton(verb, danger ? "primary danger" : "primary")),
  ]));
  element.addEventListener("input", showCommand);
  showCommand();
  focusIn(element, "input, .end button");
}
