/** The options of `generate`. */
import type { Spec } from "../../contract.ts";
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
  rate: optional(integer(1, 10_000_000), 1),
  count: optional(integer(1, Number.MAX_SAFE_INTEGER), Infinity),
  template: optional(template, '{"n":{{n}},"time":"{{time}}"}'),
  key: optional(template, ""),
  record_type: optional(text(), ""),
});

export type GenerateOptions = ValueOf<typeof options>;

export const generateSource: Spec<GenerateOptions> = {
  options,
  uses: () => ({}),
};
