/**
 * How a message names an option. The user of `copy`, `peek` or `push` has flags, and no pipeline file.
 *
 *   optionText(…)                   usually         in copy                  in push
 *   "source", "skip_lines", 2       skip_lines: 2   --skip-lines 2           --skip-lines 2
 *   "source", "members"             "members"       --read 'members: …'      "members" in a pipeline file
 *   "sink", "create", true          create: true    --write 'create: true'
 *
 * Like a locale, the choice holds for a whole thread or scope. So it reaches the reason of a dead letter, which is
 * only text. For the function `copy`, the first line gives `read: { skip_lines: 2 }`.
 */
import { currentScope } from "./scope.ts";

/** The flags of a command that stand for options, or "call" for the function `copy`. Undefined for a pipeline file. */
export type OptionStyle = readonly string[] | "call" | undefined;

let ofThread: OptionStyle;

export function optionStyle(): OptionStyle {
  return currentScope()?.optionStyle ?? ofThread;
}

export function setOptionStyle(style: OptionStyle): Disposable {
  ofThread = style;
  return { [Symbol.dispose]: () => ofThread = undefined };
}

/** For a fixed text that names arguments of `copy`. In a call, `TO needs --table NAME` becomes `"to" needs "table"`. */
export function worded(text: string): string {
  if (optionStyle() !== "call") return text;
  return text.replace(
    /--([a-z]+)(?: [A-Z]+\b| '\*')?|\b(FROM|TO)\b/g,
    (_all, flag, side) => `"${flag ?? side.toLowerCase()}"`,
  );
}

/** The name of the time that a run waits for a server. */
export function waitOption(): string {
  return optionStyle() === "call" ? "waitMs" : "--wait";
}

/** The advice to keep the state of a run. `copy` keeps none. */
export function dataDirAdvice(): string {
  const style = optionStyle();
  if (style === "call") return 'Use runOnce with "dataDir"';
  return style
    ? "Give the file of --print to once, with --data-dir FOLDER"
    : "Add --data-dir FOLDER";
}

/** Without `value`, the user must choose one. */
export function optionText(
  of: keyof typeof sides,
  option: string,
  value?: unknown,
): string {
  const yaml = value === undefined ? "…" : yamlOf(value);
  const inFile = value === undefined ? `"${option}"` : `${option}: ${yaml}`;
  const style = optionStyle();
  if (!style) return inFile;
  if (style === "call") {
    if (of === "pipeline") return `${inFile} in a pipeline for runOnce`;
    const field = `${option}: ${JSON.stringify(value) ?? yaml}`;
    return option === "types" && of === "source"
      ? field
      : `${sides[of]}: { ${field} }`;
  }
  const has = (name: string) => style.includes(name);
  const flag = option.replace("_", "-"), side = sides[of];
  // With a target, `--format` can be for that.
  if (of === "source" && has(flag) && !(flag === "format" && has("write"))) {
    const isText = typeof value === "string" || Array.isArray(value);
    const text = isText ? `${value}` : yaml;
    return `--${flag} ${value === undefined ? text : shellWord(text)}`;
  }
  if (!has(side)) return `${inFile} in a pipeline file`;
  return of === "pipeline"
    ? `${inFile} in the pipeline of --print`
    : `--${side} ${shellWord(`${option}: ${yaml}`)}`;
}

const sides = { source: "read", sink: "write", pipeline: "print" };

/** On one line. */
export function yamlOf(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(yamlOf).join(", ")}]`;
  if (typeof value !== "object") {
    const isWord = /^(?!(true|false|null)$)[a-z_]\w*$/i.test(`${value}`);
    return isWord ? `${value}` : JSON.stringify(value);
  }
  const fields = Object.entries(value!).filter(([, it]) => it !== undefined)
    .map(([name, each]) => `${yamlOf(name)}: ${yamlOf(each)}`);
  return `{ ${fields.join(", ")} }`;
}

export function shellWord(text: string): string {
  return /^[\w./:=@+-]+$/.test(text)
    ? text
    : `'${text.replaceAll("'", "'\\''")}'`;
}
