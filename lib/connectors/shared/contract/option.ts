/**
 * The options of connectors, as data. The checks of `apply`, the tables of the manual,
 * `conveyor connectors` and `conveyor schema` all come from one declaration.
 */
import { durationRule, readDuration } from "../../../../proto/time_text.ts";
import { nearest } from "../../../base/nearest.ts";
import { msOf } from "../../../base/wire_time.ts";
import { type Breach, Faults } from "../../../core/topology/faults.ts";
import { hasReference } from "../secrets/secret_references.ts";

/** A type of value in the options of a connector. */
export interface Option<T> {
  readonly type: OptionType;
  /**
   * Reads a JSON value, which is undefined if the option is not set, and reports each fault with its
   * path. After a fault the result is not used, so it need not have the promised type.
   */
  readonly read: (value: unknown, path: string, faults: Faults) => T;
}

export type OptionType = Shape & {
  /** The command level from which routers know this value. See `since`. */
  readonly levelOf?: (value: unknown) => number;
  /** The placeholders that a text can have: those of a record, or these. @default none */
  readonly placeholders?: "record" | readonly string[];
  /** True if a text can stand for the mapping or the list. See `withShorthand`. */
  readonly hasShorthand?: true;
  /** Set if the text is an address. See `asAddress`. */
  readonly address?: AddressMark;
};

export interface AddressMark {
  /** Gets a decoded parameter of the query. @default each is secret, because it can be a signature */
  readonly isSecretParameter?: (name: string, value: string) => boolean;
  /** True if a text without a scheme is the path of a file. */
  readonly mayBePath?: true;
}

type Shape =
  | { readonly kind: "text" | "flag" }
  /** A text or a number. With `takesFlag`, also true or false. */
  | { readonly kind: "scalar"; readonly takesFlag?: true }
  | { readonly kind: "duration"; readonly minMs: number }
  /** The name of a part of the record, such as `json.id`. */
  | { readonly kind: "part" }
  | { readonly kind: "integer"; readonly min: number; readonly max: number }
  | { readonly kind: "choice"; readonly names: readonly string[] }
  | { readonly kind: "list" | "mapping"; readonly item: OptionType }
  | GroupType;

export interface GroupType {
  readonly kind: "group";
  readonly fields: Fields;
}

/** An option that has a name in a group. */
export interface Field<T = unknown> extends Option<T>, Unset<T> {
  /** Whole sentences, with code in backticks and without links. */
  readonly help: string;
  readonly required: boolean;
  readonly secret?: boolean;
}

/** Describes an option that is left out. */
interface Unset<T> {
  /** The value that applies, as a file would have it. */
  readonly default?: string | number | boolean;
  /** Describes a default that is no such value: "the record's key". @default "none" */
  readonly unset?: string;
  /** Without `default`, the driver gets this value in place of undefined. */
  readonly readAs?: T;
}

export type Fields = { readonly [name: string]: Field };

export interface Group<T> extends Option<T> {
  readonly type: OptionType & GroupType;
}

/** The type that an option is read as. */
export type ValueOf<O> = O extends Option<infer T> ? T : never;

export type ValuesOf<F extends Fields> = {
  readonly [Name in keyof F]: ReturnType<F[Name]["read"]>;
};

export function required<T>(option: Option<T>, help: string): Field<T> {
  return { ...option, help, required: true };
}

export function optional<T>(
  option: Option<T>,
  help: string,
  details:
    | { readonly default: string | number | boolean }
    | { readonly unset?: string; readonly readAs: NoInfer<T> },
): Field<T>;
export function optional<T>(
  option: Option<T>,
  help: string,
  details?: { readonly unset?: string },
): Field<T | undefined>;
export function optional<T>(
  { type, read }: Option<T>,
  help: string,
  absent: Unset<T> = {},
): Field<T | undefined> {
  return {
    ...absent,
    type,
    help,
    required: false,
    read: (value = absent.default, path, faults) =>
      value === undefined ? absent.readAs : read(value, path, faults),
  };
}

/**
 * Says that routers know an option only from this command level on. With `isNew`, that holds only for
 * some values. A cluster refuses them until each member has the level. Write the level as a number, so
 * that a test finds the mark when `oldestLevel` reaches it.
 */
export function since<O extends Option<unknown>>(
  level: number,
  option: O,
  isNew: (value: unknown) => boolean = () => true,
): O {
  const { type } = option;
  const levelOf = (value: unknown) =>
    Math.max(isNew(value) ? level : 0, type.levelOf?.(value) ?? 0);
  return { ...option, type: { ...type, levelOf } };
}

/** Marks a value that belongs in `${env:…}` or `${file:…}`. Its faults do not show it. */
export function secret<T>(field: Field<T>): Field<T> {
  return {
    ...field,
    secret: true,
    read: (value, path, faults) => {
      const own = new Faults();
      const found = field.read(value, path, own);
      for (const fault of own.withoutValues()) {
        faults.addDescription(fault.field, fault.description);
      }
      return found;
    },
  };
}

/** Marks a URL or a `host:port`. Its server may be shown, but its login and its query can be secret. */
export function asAddress<T>(
  { type, read }: Option<T>,
  address: AddressMark = {},
): Option<T> {
  return { type: { ...type, address }, read };
}

/** `parse` returns undefined for a value that breaks the rule. */
export function parsed<T>(
  rule: string,
  parse: (value: unknown) => T | undefined,
  type: OptionType = { kind: "text" },
): Option<T> {
  return { type, read: reader(rule, parse) };
}

function reader<T>(
  rule: string,
  parse: (value: unknown) => T | undefined,
): Option<T>["read"] {
  return (value, path, faults) => {
    const found = value === undefined ? undefined : parse(value);
    if (value === undefined) {
      faults.addDescription(path, `is missing: it ${rule}`);
    } else if (found === undefined) {
      faults.add(path, rule, withoutPassword(value));
    }
    return found as T;
  };
}

/** Adds a check, which runs only if the value is valid by the option's own rules. */
export function checked<T>(
  { type, read }: Option<T>,
  check: (value: T, path: string, faults: Faults) => void,
): Option<T> {
  return {
    type,
    read: (value, path, faults) => {
      const before = faults.count;
      const found = read(value, path, faults);
      if (faults.count === before) check(found, path, faults);
      return found;
    },
  };
}

/** Lets a text stand for the mapping or the list that `expand` makes of it. */
export function withShorthand<T>(
  { type, read }: Option<T>,
  expand: (text: string) => object,
): Option<T> {
  return {
    type: { ...type, hasShorthand: true },
    read: (value, path, faults) =>
      read(typeof value === "string" ? expand(value) : value, path, faults),
  };
}

/** Errors end up in the logs of build servers. */
function withoutPassword(value: unknown): unknown {
  return typeof value === "string"
    ? value.replace(/(:\/\/[^:/]*:).*@/, "$1…@")
    : value;
}

/** A text. If it refers to a secret, the rule is checked after the router has resolved it. */
export function text(
  rule = "must be a text that is not empty",
  holds: (text: string) => boolean = (text) => text !== "",
): Option<string> {
  return parsed(
    rule,
    (value) =>
      typeof value === "string" && (hasReference(value) || holds(value))
        ? value
        : undefined,
  );
}

/** A URL with a host and one of these schemes. */
export function url(...schemes: readonly string[]): Option<string> {
  const beginnings = schemes.map((scheme) => `${scheme}://`);
  return asAddress(text(
    `must be a URL that begins with ${beginnings.join(" or ")}`,
    (text) =>
      beginnings.some((each) => text.startsWith(each)) &&
      URL.canParse(text) && new URL(text).hostname !== "",
  ));
}

/**
 * The `host:port` of a URL. `port` is the default of a scheme other than http and https. A text that
 * becomes a URL only with its secrets stands for itself.
 */
export function hostOf(url: string, port = 80): string {
  if (!URL.canParse(url)) return url;
  const { hostname, port: own, protocol } = new URL(url);
  return `${hostname}:${own || (protocol === "https:" ? 443 : port)}`;
}

export const address: Option<string> = asAddress(text(
  'must be an address such as "127.0.0.1:9092"',
  (text) =>
    /^(\[[\da-f:.]+\]|[\w.-]+):\d+$/i.test(text) &&
    URL.canParse(`tcp://${text}`),
));

export function integer(min: number, max: number): Option<number> {
  return parsed(
    `must be an integer from ${min} to ${max}`,
    (value) =>
      typeof value === "number" && Number.isInteger(value) &&
        value >= min && value <= max
        ? value
        : undefined,
    { kind: "integer", min, max },
  );
}

export const flag: Option<boolean> = parsed(
  "must be true or false",
  (value) => typeof value === "boolean" ? value : undefined,
  { kind: "flag" },
);

export function choice<const T extends string>(
  ...names: readonly T[]
): Option<T> {
  return parsed(
    `must be one of ${names.join(", ")}`,
    (value) => names.find((name) => name === value),
    { kind: "choice", names },
  );
}

/** A time such as `5s`, read as milliseconds. */
export function duration(minMs: number, maxMs: number): Option<number> {
  return parsed(`${durationRule}, from ${minMs} to ${maxMs} ms`, (value) => {
    const ms = typeof value === "string" && msOf(readDuration(value));
    return typeof ms === "number" && ms >= minMs && ms <= maxMs
      ? ms
      : undefined;
  }, { kind: "duration", minMs });
}

const anyList = reader<readonly unknown[]>(
  "must be a list that is not empty",
  (value) => Array.isArray(value) && value.length > 0 ? value : undefined,
);

export function list<T>(item: Option<T>): Option<readonly T[]> {
  return {
    type: { kind: "list", item: item.type },
    read: (value, path, faults) =>
      anyList(value, path, faults)?.map((each, at) =>
        item.read(each, `${path}[${at}]`, faults)
      ),
  };
}

const anyMapping = reader<ReadonlyMap<string, unknown>>(
  "must be a mapping",
  (value) =>
    typeof value === "object" && value !== null && !Array.isArray(value)
      ? new Map(Object.entries(value))
      : undefined,
);

/** A mapping whose names the user chooses, such as headers or columns. */
export function mapping<T>(item: Option<T>): Option<ReadonlyMap<string, T>> {
  return {
    type: { kind: "mapping", item: item.type },
    read: (value, path, faults) =>
      new Map(
        Array.from(anyMapping(value, path, faults) ?? [], ([name, each]) => [
          name,
          item.read(each, `${path}[${JSON.stringify(name)}]`, faults),
        ]),
      ),
  };
}

/**
 * A mapping with fixed names. `conflict` describes options that do not fit together. It is called
 * only if each option is valid by itself.
 */
export function group<F extends Fields>(
  fields: F,
  conflict?: (options: ValuesOf<F>) => Breach | undefined,
): Group<ValuesOf<F>> {
  const known = Object.keys(fields);
  const read: Option<ValuesOf<F>>["read"] = (value, path, faults) => {
    const before = faults.count;
    const given = anyMapping(value, path, faults);
    if (given === undefined) return given;
    for (const name of given.keys()) {
      if (known.includes(name)) continue;
      const description = unknownName("an option", name, known);
      faults.addDescription(`${path}.${name}`, description);
    }
    const options = Object.fromEntries(known.map((name) => [
      name,
      fields[name]!.read(
        given.get(name) ?? undefined,
        `${path}.${name}`,
        faults,
      ),
    ])) as ValuesOf<F>;
    const description = faults.count === before
      ? conflict?.(options)
      : undefined;
    if (description !== undefined) faults.addDescription(path, description);
    return options;
  };
  return { type: { kind: "group", fields }, read };
}

/** Describes a name that is not known, with the nearest known one. */
export function unknownName(
  what: string,
  name: string,
  known: readonly string[],
): string {
  const near = nearest(name, known);
  return near === undefined
    ? `is not ${what}; there are ${known.join(", ") || "none"}`
    : `is not ${what}; did you mean "${near}"?`;
}
