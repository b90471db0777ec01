/** Warns about the records of a program. A program makes the same mistake for each record, so one line is enough. */
import { log } from "../base/log.ts";
import { recordWarningsMax } from "../base/limits.ts";

const warned = new Set<string>();

export function warnOnce(warning: string): void {
  if (warned.has(warning) || warned.size >= recordWarningsMax) return;
  warned.add(warning);
  log.warn(warning);
}
