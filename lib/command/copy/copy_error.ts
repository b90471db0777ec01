/** The errors of `copy`, whose user knows FROM and TO, and no stages. */
import { Code, ConveyorError } from "../../base/errors.ts";
import { advised, advises } from "../../base/problem.ts";

export function copyError(error: unknown): unknown {
  if (!(error instanceof ConveyorError)) return error;
  const { code, details, problem = {} } = error,
    { kind, stage, text, advice } = problem;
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
  const flags = advises(problem, "key")
    ? ", --append or --key COLUMN"
    : " or --append";
  const side = kind !== "needs_repair" && code !== Code.Unavailable
    ? ""
    : stage === "read"
    ? "FROM: "
    : "TO: ";
  const words = kind === "has_rows"
    ? `${text}. Add --replace${flags}`
    : advised(text, advice);
  return new ConveyorError(code, side + words);
}
