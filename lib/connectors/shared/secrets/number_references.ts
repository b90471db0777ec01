// Pure: no I/O, no clock, no randomness.
/**
 * References in the options that are numbers or times. The router puts their values in before it starts
 * a driver. They do not count as secrets there, or every "5" of a message would be hidden.
 */
import type { OptionType } from "../contract/option.ts";
import {
  hasReference,
  referencesOf,
  replaceReferences,
  type Secrets,
} from "./secret_references.ts";

type NumberType = Extract<OptionType, { kind: "integer" | "duration" }>;

/** The options with the values of `secrets` in their numbers and times. */
export function withNumbers(
  options: unknown,
  type: OptionType,
  secrets: Secrets,
): unknown {
  return mapped(
    options,
    type,
    (text, type) =>
      typed(replaceReferences(text, (each) => secrets.get(each.text)), type),
  );
}

/** For checks without the router's values: a reference counts as its default, or as the lowest valid value. */
export function withAssumedNumbers(
  options: unknown,
  type: OptionType,
): unknown {
  return mapped(options, type, (text, type) => {
    if (referencesOf(text).some(({ fallback }) => fallback === undefined)) {
      return type.kind === "integer" ? type.min : `${type.minMs}ms`;
    }
    return typed(replaceReferences(text, ({ fallback }) => fallback), type);
  });
}

/** A text that is no valid value stays one, so that the rule of the option refuses it. */
function typed(text: string, { kind }: NumberType): unknown {
  if (hasReference(text)) return "";
  return kind === "integer" && /^-?\d+$/.test(text) ? Number(text) : text;
}

function mapped(
  value: unknown,
  type: OptionType | undefined,
  change: (text: string, type: NumberType) => unknown,
): unknown {
  if (type?.kind === "integer" || type?.kind === "duration") {
    const isReference = typeof value === "string" && hasReference(value);
    return isReference ? change(value, type) : value;
  }
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) {
    if (type?.kind !== "list") return value;
    return value.map((each) => mapped(each, type.item, change));
  }
  if (type?.kind !== "mapping" && type?.kind !== "group") return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => [
      name,
      mapped(
        each,
        type.kind === "group" ? type.fields[name]?.type : type.item,
        change,
      ),
    ]),
  );
}
