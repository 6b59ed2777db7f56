// runtime.mjs MODULE [PORT]: run a Lambda handler for the event on standard input, or serve it as Lambda's Invoke does.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { pathToFileURL } from "node:url";

const [module, port] = process.argv.slice(2);
globalThis.console = new console.Console(process.stderr);
const { handler } = await import(pathToFileURL(module));
const invoke = async (input) => JSON.stringify((await handler(await json(input), { functionName: "f" })) ?? null);

if (port === undefined) {
  process.stdout.write(await invoke(process.stdin));
} else {
  createServer(async (request, response) => {
    try {
      response.end(await invoke(request));
    } catch (error) {
      response.setHeader("X-Amz-Function-Error", "Unhandled").end(JSON.stringify({ errorMessage: error.message }));
    }
  }).listen(Number(port), "127.0.0.1");
}
