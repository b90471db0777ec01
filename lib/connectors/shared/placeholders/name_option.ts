/** Options that take placeholders. */
import { type Option, text } from "../contract/option.ts";
import { recordValue } from "./record_values.ts";
import { filledIn } from "./template.ts";

/** The placeholders of a sink with `mirror: true`. */
export const mirrorPlaceholders: readonly string[] = ["schema", "table"];

/** The name of a sink's target. It can have the placeholders of a record. */
export function nameOption(option: Option<string>): Option<string> {
  return { ...option, type: { ...option.type, placeholders: "record" } };
}

/** A name that must follow a rule. `holds` gets it with a digit for each placeholder. */
export function templateText(
  rule: string,
  holds: (name: string) => boolean,
): Option<string> {
  return text(rule, (template) => {
    const name = filledIn(
      template,
      (each) =>
        mirrorPlaceholders.includes(each) || recordValue(each)
          ? "0"
          : undefined,
    );
    return !name.includes("{{") && holds(name);
  });
}
