/**
 * How a message names an option. The user of `copy`, `peek` or `push` has flags, and no pipeline file.
 *
 *   optionText(…)                   usually         in copy                  in push
 *   "source", "skip_lines", 2       skip_lines: 2   --skip-lines 2           --skip-lines 2
 *   "source", "members"             "members"       --read 'members: …'      "members" in a pipeline file
 *   "sink", "create", true          create: true    --write 'create: true'
 *
 * Like a locale, the choice holds for a whole thread. So it reaches the reason of a dead letter, which is only text.
 */

/** The flags of the running command, if they stand for options. */
export let optionFlags: readonly string[] | undefined;

export function setOptionFlags(names: typeof optionFlags): Disposable {
  optionFlags = names;
  return { [Symbol.dispose]: () => optionFlags = undefined };
}

/** Without `value`, the user must choose one. */
export function optionText(
  of: keyof typeof sides,
  option: string,
  value?: unknown,
): string {
  const yaml = value === undefined ? "…" : yamlOf(value);
  const inFile = value === undefined ? `"${option}"` : `${option}: ${yaml}`;
  if (!optionFlags) return inFile;
  const has = (name: string) => optionFlags!.includes(name);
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
