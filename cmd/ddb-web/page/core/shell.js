// Command lines that are safe to paste into a shell, whatever names and values they have.

const OPERAND_LENGTH_MAX = 40000; // Linux allows an argument 128 KB, and a character takes up to three bytes

/** @param {string} word */
export function quote(word) {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word;
  if (!/[\p{Cc}\p{Bidi_Control}]/u.test(word)) return `'${word.replaceAll("'", "'\\''")}'`;
  // A terminal would act on control characters.
  const escaped = word.replace(/[\p{Cc}\p{Bidi_Control}\\']/gu, (c) =>
    c === "'" ? "\\x27" : encodeURIComponent(c).replaceAll("%", "\\x"),
  );
  return `$'${escaped}'`;
}

/** @param {Command} command
 * @param {Session} session
 * @param {string | null} owner  ACCESS_KEY/REGION under `ddb local` */
export function commandLine({ name, operands = [], options = [], onHome }, session, owner) {
  let input = "";
  let environment = "";
  let server = session.options;
  if (onHome) {
    server = session.home && server.length > 0 ? ["--home", session.home] : [];
  } else if (owner) {
    const slash = owner.lastIndexOf("/");
    environment = `AWS_ACCESS_KEY_ID=${quote(owner.slice(0, slash))} AWS_SECRET_ACCESS_KEY=any `;
    server = ["--endpoint", session.endpoint, "--region", owner.slice(slash + 1)];
  }
  if (["call", "put"].includes(name) && operands[1].length > OPERAND_LENGTH_MAX) {
    input = `printf '%s\\n' ${quote(operands[1])} | `;
    operands = [operands[0], "-"];
  }
  const hasDash = operands.some((operand) => /^-./s.test(operand));
  const rest = hasDash ? [...options, ...server, "--", ...operands] : [...operands, ...options, ...server];
  return input + environment + ["ddb", name, ...rest].map(quote).join(" ");
}

/** For a request that no other command makes.
 * @param {keyof Answers} operation @param {object} request @returns {Command} */
export const rawCommand = (operation, request) => ({ name: "call", operands: [operation, JSON.stringify(request)] });

/** A shell ends an argument at a NUL, so such a command would reach another item.  JSON has an escape for it.
 * @param {Command} command @param {keyof Answers} operation @param {object} request  does the same */
export function commandOrRaw(command, operation, request) {
  return [command.operands, command.options].join().includes("\0") ? rawCommand(operation, request) : command;
}
