/** Defines `generate`. */
import { wordsBy } from "../../cursor/words.ts";
import { type Connector, driverAt, type Spec } from "../../definition.ts";
import { group, integer, optional, text, type ValueOf } from "../../option.ts";

export const placeholder = /\{\{(\w+)\}\}/g;
const placeholders = ["n", "time", "uuid", "random"] as const;
export type Placeholder = typeof placeholders[number];

const template = text(
  `must be a text whose placeholders are ${
    placeholders.map((name) => `{{${name}}}`).join(", ")
  }`,
  (text) =>
    [...text.matchAll(placeholder)].every(([, name]) =>
      placeholders.includes(name as Placeholder)
    ),
);

const options = group({
  rate: optional(integer(1, 10_000_000), "Records a second.", { default: 1 }),
  count: optional(
    integer(1, Number.MAX_SAFE_INTEGER),
    "Records in all, over restarts and updates.",
    { unset: "no end", readAs: Infinity },
  ),
  template: optional(
    template,
    "The payload, with `{{n}}`, `{{time}}`, `{{uuid}}` and `{{random}}` (0 to 999).",
    { default: '{"n":{{n}},"time":"{{time}}"}' },
  ),
  key: optional(template, "The key, with the placeholders of `template`.", {
    readAs: "",
  }),
  record_type: optional(text(), "The type of all records.", {
    unset: "empty",
    readAs: "",
  }),
});

export type GenerateOptions = ValueOf<typeof options>;

export const generateSource: Spec<GenerateOptions> = {
  options,
  onGap: "continue",
  load: driverAt(new URL("./source.ts", import.meta.url)),
  facts: ({ count, template }) => ({
    gives: isJson(template.replace(placeholder, "1")) ? "data" : "text",
    endless: count === Infinity ? 'it has no "count"' : undefined,
  }),
  words: wordsBy([/^generate:(\d+)$/, (count) => `after record ${count}`]),
};

export const generate: Connector = {
  name: "generate",
  summary: "Makes records from a template.",
  source: generateSource,
};

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
