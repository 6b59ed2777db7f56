// Modal dialogs.  The browser keeps the focus inside, and Escape closes them.
import { commandBox } from "./command.js";
import { button, form, iconButton, submitButton } from "./controls.js";
import { div, fill, focusIn, h } from "./dom.js";

/** @param {string} title @param {Child[]} content */
export function dialog(title, ...content) {
  const element = h("dialog", { "aria-label": title });
  fill(
    element,
    h(
      "header",
      { class: "row" },
      h("h2", { class: "grow" }, title),
      iconButton("close", "Close", () => element.close()),
    ),
    content,
  );
  element.addEventListener("close", () => element.remove());
  document.body.append(element);
  element.showModal();
  return element;
}

/** Ask before a change.  The dialog stays open if the change fails.
 * @param {View} view
 * @param {object} change
 * @param {string} change.title
 * @param {Child} [change.text]
 * @param {Child} [change.fields]
 * @param {ReturnType<typeof import("./caution.js").caution>} [change.caution]
 * @param {string} change.verb
 * @param {boolean} [change.danger]
 * @param {() => Command} change.command
 * @param {() => Promise<void>} change.run */
export function ask(view, { title, text, fields, caution, verb, danger, command, run }) {
  const place = div();
  const showCommand = () => fill(place, commandBox(view.session, command()));
  const close = () => element.close();
  async function submit() {
    if (caution && !((await caution.isAccepted()) && element.open)) return;
    await run();
    close();
  }
  const element = dialog(
    title,
    form(submit, (errors) => [
      text && h("p", {}, text),
      fields,
      caution?.element,
      place,
      errors,
      div("row end", button("Cancel", close), submitButton(verb, danger ? "primary danger" : "primary")),
    ]),
  );
  element.addEventListener("input", showCommand);
  showCommand();
  focusIn(element, "input, .end button");
}
