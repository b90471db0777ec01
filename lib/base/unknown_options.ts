/** Refuses unknown options. With a misspelled one, a program would run without its token, its timeout or its data directory. */
import { notAccepted } from "./errors.ts";
import { nearest } from "./nearest.ts";

/** The names of all options of `T`. The compiler refuses a list that lacks one. */
export function optionNames<T>(
  names: { readonly [Name in keyof T]-?: true },
): readonly string[] {
  return Object.keys(names);
}

/** Throws InvalidArgument for a defined field of `options` that is not in `known`. The error omits its value, which can be a secret. */
export function refuseUnknownOptions(
  owner: string,
  options: unknown,
  known: readonly string[],
): void {
  if (typeof options !== "object" || options === null) return;
  for (const name of Object.keys(options)) {
    if (known.includes(name)) continue;
    if (Reflect.get(options, name) === undefined) continue;
    const advice = adviceFor(name, known);
    throw notAccepted(name, `it is not an option of ${owner}. ${advice}`);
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
