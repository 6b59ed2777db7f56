// Requests to ddb-web.  Their URLs are relative, so they have the token.
import { owner, queryString } from "./route.js";

const HIDDEN_MS_MAX = 5 * 60 * 1000; // so long a hidden page goes on polling
const RETRY_MS = 2000;
const EAGER_MS = 50; // between the first polls of a feed, until it has lines
const EAGER_POLLS_MAX = 15;
const DOUBT = " The write may have been carried out; look before you repeat it.";

export class ApiError extends Error {
  /** @param {string} type @param {string} message */
  constructor(type, message) {
    super(message);
    this.type = type;
  }
}

/** @param {unknown} error @param {string} type */
export const isError = (error, type) => error instanceof ApiError && error.type === type;

/** @param {string} path @param {Query} query @param {RequestInit} init */
async function request(path, query = {}, init = {}) {
  let response, text;
  try {
    response = await fetch(`api/${path}${queryString({ ...query, as: owner() })}`, init);
    text = await response.text();
  } catch {
    init.signal?.throwIfAborted();
    const isWrite = !init.signal && /^call\/(?!Get|List)/.test(path);
    throw new ApiError(
      "Stopped",
      `The program does not answer. Start ddb web again, and open the URL that it prints.${isWrite ? DOUBT : ""}`,
    );
  }
  init.signal?.throwIfAborted();
  if (response.ok) return JSON.parse(text);
  const error = text.startsWith("{") ? JSON.parse(text) : { message: text };
  const doubt = error.unknown ? DOUBT : "";
  throw new ApiError(error.__type || `HTTP ${response.status}`, error.message + doubt);
}

/** @returns {Promise<Session>} */
export const getSession = () => request("session");

/** @returns {Promise<Owner[]>} */
export const getOwners = () => request("owners");

/** A write gets no signal, because its outcome must be told even if its view has gone.
 * @template {keyof Answers} Operation
 * @param {Operation} operation
 * @param {object} body
 * @param {AbortSignal} [signal]
 * @returns {Promise<Answers[Operation]>} */
export function call(operation, body, signal) {
  return request(
    `call/${operation}`,
    {},
    { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body), signal },
  );
}

/** @param {string} name @param {AbortSignal} signal */
export const describe = async (name, signal) => (await call("DescribeTable", { TableName: name }, signal)).Table;

/** @param {string} name @param {Output} output */
const failure = (name, output) =>
  new ApiError(`ddb ${name} has ended`, output.messages.trim() || `Its exit status is ${output.code}.`);

/** The lines of a command.  `ddb status` fails for an unhealthy cluster, so a failure counts only without output.
 * @param {"status" | "hot"} name @param {Query} query @param {AbortSignal} signal */
export async function report(name, query, signal) {
  const output = /** @type {Output} */ (await request(`report/${name}`, query, { signal }));
  if (output.code !== 0 && output.lines.length === 0) throw failure(name, output);
  return output.lines;
}

/** @param {number} ms */
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** Run a step again and again, until it returns false or the signal aborts.  A slow step gets a longer pause.
 * @param {{ms: number, signal: AbortSignal, onError: (error?: unknown) => void}} how  onError gets nothing after a
 * success
 * @param {() => Promise<boolean | "soon" | void>} step */
export async function poll({ ms, signal, onError }, step) {
  let seen = Date.now();
  while (!signal.aborted) {
    const began = Date.now();
    let pause = ms;
    if (!document.hidden) seen = began;
    try {
      if (began - seen < HIDDEN_MS_MAX) {
        const again = await step();
        onError();
        if (again === false) return;
        if (again === "soon") {
          await sleep(EAGER_MS);
          continue;
        }
      }
    } catch (error) {
      if (!signal.aborted) onError(error);
      pause = RETRY_MS;
    }
    await sleep(Math.max(pause, Math.min(3 * (Date.now() - began), 5 * ms)));
  }
}

/** Follow a command that keeps running.  If it ends, it is started again, and its next answer has `restarted`.
 * @param {"trace" | "top" | "events" | "tail"} name @param {Query} query
 * @param {Parameters<typeof poll>[0]} how @param {(feed: Feed) => void} take */
export function follow(name, query, how, take) {
  let after = "";
  let ended = /** @type {ApiError | undefined} */ (undefined);
  let hasGap = false;
  let eagerPolls = EAGER_POLLS_MAX;
  void poll({ ...how, onError: (error) => how.onError(error ?? ended) }, async () => {
    const feed = /** @type {Feed} */ (await request(`feed/${name}`, { ...query, after }, { signal: how.signal }));
    const isRunning = feed.code === null;
    hasGap ||= Boolean(feed.restarted);
    if (feed.lines.length > 0 || (feed.ready && isRunning)) {
      take({ ...feed, restarted: hasGap });
      hasGap = false;
      if (after) ended = undefined;
    }
    after = isRunning ? feed.cursor : "";
    if (feed.lines.length > 0) eagerPolls = 0;
    if (isRunning) return eagerPolls-- > 0 ? "soon" : true;
    hasGap = true;
    ended = failure(name, feed);
    throw ended;
  });
}
