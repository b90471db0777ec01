/**
 * One setting with its three names: flag, environment variable, and key of the configuration file.
 * The same rule applies to all three.
 */
import { formOption, type TextForm } from "../../base/address_forms.ts";
import { invalidArgument } from "../../base/errors.ts";

/** The valid values of a setting. */
export type SettingRule =
  | { readonly kind: "text"; readonly form?: TextForm }
  /** A flag without a value. Variables and the file say true or false. */
  | { readonly kind: "switch" }
  /** Path of a file to read. */
  | { readonly kind: "file" }
  /** One of these, in any case. */
  | { readonly kind: "choice"; readonly choices: readonly string[] }
  | {
    readonly kind: "integer";
    readonly min: number;
    readonly max: number;
    readonly unit?: "bytes" | "ms" | "records" | "s";
  }
  /** Several texts. The file may have a list; flags and variables separate them by commas. */
  | { readonly kind: "list"; readonly form?: TextForm };

export type SettingValue = string | number | boolean | readonly string[];

export interface Setting {
  /** Section and name in the file: "cluster.node_id". */
  readonly key: string;
  /** Flag without dashes: "node-id". */
  readonly flag: string;
  /** One letter, without a dash. */
  readonly short?: string;
  /** True if a word without a flag sets it too. */
  readonly isArgument?: boolean;
  /** Its variable, if the name does not follow from the flag. */
  readonly variable?: string;
  /** The option or options that it sets. Errors of the program use these names. */
  readonly option?: string | readonly string[];
  readonly rule: SettingRule;
  /** Default of the option, for the help. */
  readonly fallback?: SettingValue;
  /** One line for the help. */
  readonly help: string;
}

/** Name of the environment variable: CONVEYOR_NODE_ID. */
export function variableOf({ flag, variable }: Setting): string {
  return variable ?? `CONVEYOR_${flag.toUpperCase().replaceAll("-", "_")}`;
}

/** Checks and converts the value found at `place`. InvalidArgument names the place and the rule. */
export function readSetting(
  { rule }: Setting,
  found: unknown,
  place: string,
): SettingValue {
  switch (rule.kind) {
    case "text":
    case "file":
      return formOption(
        place,
        found,
        rule.kind === "text" && rule.form || anyText,
      );
    case "switch":
      if (/^(true|1)$/i.test(`${found}`)) return true;
      if (/^(false|0)$/i.test(`${found}`)) return false;
      throw invalidArgument(place, "must be true or false", found);
    case "choice": {
      const choice = rule.choices.find((choice) =>
        typeof found === "string" &&
        choice.toLowerCase() === found.toLowerCase()
      );
      if (choice !== undefined) return choice;
      const choices = rule.choices.join(", ");
      throw invalidArgument(place, `must be one of ${choices}`, found);
    }
    case "integer": {
      const value = typeof found === "string" && /^-?\d+$/.test(found)
        ? Number(found)
        : found;
      const { min, max, unit } = rule;
      if (
        typeof value === "number" && Number.isSafeInteger(value) &&
        value >= min && value <= max
      ) return value;
      throw invalidArgument(
        place,
        `must be an integer from ${min} to ${max}${unit ? ` (${unit})` : ""}`,
        found,
      );
    }
    case "list": {
      const parts = typeof found === "string" ? found.split(",") : found;
      if (!Array.isArray(parts)) {
        throw invalidArgument(place, "must be a list of strings", found);
      }
      return parts.map((part) => {
        const text = typeof part === "string" ? part.trim() : part;
        const form = rule.form ?? anyText;
        return formOption(place, text, {
          ...form,
          rule: `${form.rule} each`,
        });
      });
    }
    default:
      return rule satisfies never;
  }
}

const anyText: TextForm = {
  rule: "must be a non-empty string",
  fits: (text) => text.trim() !== "",
};
