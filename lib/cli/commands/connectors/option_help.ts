/** Describes the options of connectors in words, for `conveyor connectors` and for the manual. */
import type {
  Field,
  Fields,
  OptionType,
} from "../../../connectors/shared/contract/option.ts";

/** The texts have code in backticks, and links as in Markdown. */
export interface OptionHelp {
  /** An option inside a group has a path: `tls.ca`. */
  readonly name: string;
  readonly type: string;
  readonly default: string;
  readonly help: string;
}

export const recordPart = "part of the record";

export function optionHelp(fields: Fields, prefix = ""): OptionHelp[] {
  return Object.entries(fields).flatMap(([own, field]) => {
    const { type, help, secret } = field;
    const name = prefix + own;
    return [
      {
        name,
        type: `${secret ? "secret " : ""}${typeText(type)}`,
        default: defaultText(field),
        help,
      },
      ...type.kind === "group" ? optionHelp(type.fields, `${name}.`) : [],
    ];
  });
}

/** A link leads to a page of the manual, so terminals and editors show only its text. */
export function withoutLinks(text: string): string {
  return text.replace(/\[([^[\]]+)\]\([^)]+\)/g, "$1");
}

function defaultText(field: Field): string {
  if (field.required) return "required";
  return field.default === undefined
    ? field.unset ?? "none"
    : `\`${field.default}\`${inMib(field.default)}`;
}

function typeText(type: OptionType): string {
  if (type.hasShorthand) {
    return type.kind === "list" ? "text or list" : "text or mapping";
  }
  switch (type.kind) {
    case "text":
    case "duration":
      return type.kind;
    case "flag":
      return "boolean";
    case "scalar":
      return type.takesFlag ? "text, number or boolean" : "text or number";
    case "part":
      return recordPart;
    case "integer": {
      const [min, max] = [type.min, type.max].map((each) => each + inMib(each));
      return type.max === Number.MAX_SAFE_INTEGER
        ? `${min} or more`
        : `${min} to ${max}`;
    }
    case "choice":
      return type.names.map((name) => `\`${name}\``).join(", ");
    case "list":
      return `list of ${typeText(type.item)}`;
    case "mapping":
      return `mapping to ${typeText(type.item)}`;
    case "group":
      return "mapping";
    default:
      return type satisfies never;
  }
}

/** Among limits and defaults, only sizes in bytes are multiples of 2^20. */
function inMib(value: unknown): string {
  const mib = typeof value === "number" ? value / 2 ** 20 : 0;
  return mib > 0 && Number.isInteger(mib) ? ` (${mib} MiB)` : "";
}
