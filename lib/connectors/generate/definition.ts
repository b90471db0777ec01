/** Defines `generate`. */
import { wordsBy } from "../../sdk/cursors/words.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import { filledIn, templateOf } from "../shared/placeholders/template.ts";
import {
  group,
  integer,
  optional,
  text,
  type ValueOf,
} from "../shared/contract/option.ts";

const placeholders = ["n", "time", "uuid", "random"] as const;
export type Placeholder = typeof placeholders[number];

// The check of a pipeline file cannot see into a reference, so the option has the rule too.
const payload = text(
  `must be a text whose placeholders are ${
    placeholders.map((name) => `{{${name}}}`).join(", ")
  }`,
  (text) =>
    templateOf(text).names.every((name) =>
      /\W|^$/.test(name) || placeholders.includes(name as Placeholder)
    ),
);
const template = { ...payload, type: { ...payload.type, placeholders } };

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
  facts: ({ count, template, key }) => ({
    gives: isJson(filledIn(template, () => "1")) ? "data" : "text",
    input: { servers: [], kind: "sequence", names: [], isMadeUp: true },
    lacksKeys: key === "",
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
