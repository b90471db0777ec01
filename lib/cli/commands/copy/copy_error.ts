/** The errors of `copy`, whose user knows FROM and TO, and no stages. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { optionStyle, worded } from "../../../base/option_words.ts";
import { advised, advises } from "../../../base/problem.ts";
import {
  type Address,
  variablesText,
} from "../../../connectors/shared/contract/address.ts";
import { blamesEncoding } from "../../../connectors/shared/formats/encoding.ts";
import { flagWords } from "../once/next_steps.ts";
import type { OnceResult } from "../once/run_once.ts";
import type { CopyOptions } from "./copy.ts";

type Ends = Partial<Record<"from" | "to", Pick<Address, "variables">>>;

export function copyError(error: unknown, { from, to }: Ends = {}): unknown {
  if (!(error instanceof ConveyorError)) return error;
  const { code, details, problem = {} } = error,
    { kind, stage, text, advice } = problem;
  const faults = details.flatMap(({ field, description }) => {
    const [, at, option = ""] =
      /^stages\[(\d)\](?:\.connector(?:\.\w+\.?)?)?(.*)/.exec(field) ?? [];
    const fault = `${option} ${description}`.trimStart();
    return at ? [`\n  ${worded(at === "0" ? "FROM" : "TO")}: ${fault}`] : [];
  });
  if (faults[0]) {
    const ends = details.map(({ field }) =>
      field.startsWith("stages[0]") ? from : to
    );
    return new ConveyorError(
      code,
      `Cannot copy:${faults.join("")}${variablesLine(ends)}`,
    );
  }
  if (!stage || !text) return error;
  const flags = advises(problem, "key")
    ? ", --append or --key COLUMN"
    : " or --append";
  const side = kind !== "needs_repair" && code !== Code.Unavailable
    ? ""
    : stage === "read"
    ? "FROM: "
    : "TO: ";
  const words = kind === "has_rows"
    ? `${text}. Add ${worded(`--replace${flags}`)}`
    : advised(text, advice);
  const ends = side ? [stage === "read" ? from : to] : [];
  return new ConveyorError(code, worded(side) + words + variablesLine(ends));
}

/** The user may not know of a variable such as PGSSLMODE. */
function variablesLine(ends: readonly Ends["from"][]): string {
  const names = new Set(ends.flatMap((end) => end?.variables ?? []));
  names.delete("PGPASSWORD");
  return names.size > 0 ? `\n${variablesText([...names])}` : "";
}

/** What to do about refused rows. A replay is only for a target that has the other rows: it cannot skip a title. */
export function letterStep(
  { read, refused, refused_file, replace, reasons }: OnceResult,
  given: CopyOptions,
): string {
  const isCall = optionStyle() === "call";
  const again = `Correct the input or the ${
    isCall ? "options" : "flags"
  }, and copy again`;
  if (refused >= read && !given.replay) return again;
  const force = given.key && !given.force
    ? `. With ${worded("--key")} they can overwrite newer rows, so add ${
      isCall ? "force: true" : "--force"
    }`
    : "";
  if (!replace && isCall) {
    return `To load them, correct their "payload_text" or the options, and repeat the call with replay: ${
      JSON.stringify(refused_file)
    }${force}`;
  }
  if (!replace) {
    return `To load them, correct their "payload_text" or the flags, and repeat the command with ${
      flagWords("replay", refused_file).join(" ")
    }${force}`;
  }
  // In place of `--replace`, `--append` would add the rows to the old ones. With a wrong encoding, it would leave
  // out each row with an accent.
  return given.replace || reasons.some(({ reason }) => blamesEncoding(reason))
    ? again
    : `${again}. With ${worded("--append")}, the other rows are added anyway`;
}
