// Command lines that are safe to paste into a shell, whatever names and values they have.

/** @param {string} word */
export function quote(word) {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word;
  if (!/\p{Cc}/u.test(word)) return `'${word.replaceAll("'", "'\\''")}'`;
  // A terminal would act on control characters.
  const escaped = word.replace(/[\p{Cc}\\']/gu, (c) => (c === "'" ? "\\x27" : encodeURIComponent(c).replaceAll("%", "\\x")));
  return `$'${escaped}'`;
}

/** @param {Command} command @param {Session} session @param {string | null} owner  ACCESS_KEY/REGION under `ddb local` */
export function commandLine({ name, operands = [], options = [], onHome }, session, owner) {
  let environment = "";
  let server = session.options;
  if (onHome) {
    server = session.home && server.length > 0 ? ["--home", session.home] : [];
  } else if (owner) {
    const slash = owner.lastIndexOf("/");
    environment = `AWS_ACCESS_KEY_ID=${quote(owner.slice(0, slash))} AWS_SECRET_ACCESS_KEY=any `;
    server = ["--endpoint", session.endpoint, "--region", owner.slice(slash + 1)];
  }
  const hasDash = operands.some((operand) => operand.startsWith("-"));
  const rest = hasDash ? [...options, ...server, "--", ...operands] : [...operands, ...options, ...server];
  return environment + ["ddb", name, ...rest].map(quote).join(" ");
}

/** For a request that no other command makes.
 * @param {keyof Answers} operation @param {object} request @returns {Command} */
export const rawCommand = (operation, request) => ({ name: "call", operands: [operation, JSON.stringify(request)] });
