/** Words the problems of `copy`, `peek` and `push` for a user who has flags, and no pipeline file. */
import { ConveyorError } from "../../base/errors.ts";
import { advised, type Problem, yamlOf } from "../../base/problem.ts";
import { addressFlags } from "../commands/shared_flags.ts";
import { shellWord } from "../once/next_steps.ts";

/** The reason of a refused record is stored as text, so it names an option as a pipeline file does. */
export const optionsAsFlags =
  "An option that a reason names is a flag here, such as --encoding or --skip-lines";

/** With a target, `--format` can be for that. */
const sourceFlags = addressFlags.filter(({ name }) => name !== "format");

/** Without a stage, the problem is the source's. `flags` are the options of the source that have a flag of their own. */
export function inFlags(
  text: string,
  { stage, advice }: Problem = {},
  flags: readonly { name: string }[] = sourceFlags,
): string {
  return advised(text, advice, ({ option, value, of_source }) => {
    if (option.includes(".")) return `"${option}" in the pipeline of --print`;
    const side = stage === "write" && !of_source ? "write" : "read";
    const flag = option.replace("_", "-");
    const yaml = value === undefined ? "…" : yamlOf(value);
    if (side === "write" || !flags.some(({ name }) => name === flag)) {
      return `--${side} ${shellWord(`${option}: ${yaml}`)}`;
    }
    return `--${flag} ${
      value === undefined
        ? "…"
        : shellWord(typeof value === "string" ? value : yaml)
    }`;
  });
}

/** Calls the stages of `copy` by their arguments. `hasKeys` is true if the target can update rows. */
export function copyError(error: unknown, hasKeys: boolean): unknown {
  if (!(error instanceof ConveyorError)) return error;
  const { code, details, problem = {} } = error,
    { kind, stage, text } = problem;
  const faults = details.flatMap(({ field, description }) => {
    const [, at, option = ""] =
      /^stages\[(\d)\](?:\.connector(?:\.\w+\.?)?)?(.*)/.exec(field) ?? [];
    const fault = `${option} ${description}`.trimStart();
    return at ? [`\n  ${at === "0" ? "FROM" : "TO"}: ${fault}`] : [];
  });
  if (faults[0]) {
    return new ConveyorError(code, `Cannot copy:${faults.join("")}`);
  }
  if (!stage || !text) return error;
  const flags = hasKeys ? ", --append or --key COLUMN" : " or --append";
  const side = kind !== "needs_repair"
    ? ""
    : stage === "read"
    ? "FROM: "
    : "TO: ";
  const words = kind === "has_rows"
    ? `${text}. Add --replace${flags}`
    : inFlags(text, problem);
  return new ConveyorError(code, side + words);
}
