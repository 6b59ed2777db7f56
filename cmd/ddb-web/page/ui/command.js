// Shows the command that does the same as a view or a dialog.
import { clip } from "../core/format.js";
import { commandLine } from "../core/shell.js";
import { owner } from "../route.js";
import { iconButton } from "./controls.js";
import { div, h } from "./dom.js";
import { toast } from "./messages.js";

const SHOWN_MAX = 8000; // characters; the button copies all

/** @param {Session} session @param {Command} command */
export function commandBox(session, command) {
  const line = commandLine(command, session, owner());
  const copy = () =>
    navigator.clipboard.writeText(line).then(
      () => toast("The command is copied."),
      () => toast("The browser does not allow copying. Select the command instead.", "bad"),
    );
  return div("command", h("code", {}, clip(line, SHOWN_MAX)), iconButton("copy", "Copy the command", copy));
}
