// As process.kill, and declares the death that the signal causes (README).
import { appendFileSync } from "node:fs";

export function kill(pid, signal) {
  if (process.env.TEST_DEATHS) appendFileSync(`${process.env.TEST_DEATHS}/journal`, `sent ${pid} ${signal}\n`);
  process.kill(pid, signal);
}
