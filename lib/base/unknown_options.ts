/** Warns of misspelled options. A program may pass further fields, so those are no error. */
import { quote } from "./errors.ts";
import { unknownOptionsWarnedMax } from "./limits.ts";
import { log } from "./log.ts";
import { nearest } from "./nearest.ts";

/** A program makes the same mistake in each call. */
const warned = new Set<string>();

/** The names of all options of `T`. The compiler refuses a list that lacks one. */
export function optionNames<T>(
  names: { readonly [Name in keyof T]-?: true },
): readonly string[] {
  return Object.keys(names);
}

/** Logs each field of `options` that is not in `known`, once in a process. A value can be a secret, so it is not logged. */
export function warnOfUnknownOptions(
  owner: string,
  options: unknown,
  known: readonly string[],
): void {
  if (typeof options !== "object" || options === null) return;
  for (const name of Object.keys(options)) {
    if (known.includes(name)) continue;
    if (Reflect.get(options, name) === undefined) continue;
    const warning = `Ignoring unknown option ${quote(name)} of ${owner}`;
    if (warned.has(warning) || warned.size >= unknownOptionsWarnedMax) continue;
    warned.add(warning);
    log.warn(`${warning}. ${adviceFor(name, known)}`);
  }
}

function adviceFor(name: string, known: readonly string[]): string {
  const byLetters = new Map(known.map((each) => [lettersOf(each), each]));
  const meant = nearest(lettersOf(name), [...byLetters.keys()]);
  return meant === undefined
    ? `Its options are ${known.join(", ")}`
    : `Did you mean "${byLetters.get(meant)}"?`;
}

/** The same for `grpcAddr`, `grpc_addr` and `GRPC-ADDR`. */
function lettersOf(name: string): string {
  return name.replace(/[-_]/g, "").toLowerCase();
}
