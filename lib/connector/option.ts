/**
 * The schema of a connector's options. An option reads a JSON value and reports each fault with its
 * path. After a fault the result is not used, so it need not have the promised type.
 */
import { durationRule, readDuration } from "../../proto/time_text.ts";
import { nearest } from "../base/nearest.ts";
import { msOf } from "../base/wire_time.ts";
import type { Faults } from "../records/pipeline/faults.ts";
import { hasReference } from "./host/secret_references.ts";

/** Reads one option. `value` is undefined if the option is not set. */
export type Option<T> = (value: unknown, path: string, faults: Faults) => T;

/** The type that an option is read as. */
export type ValueOf<O> = O extends Option<infer T> ? T : never;

/** An option that must be set. `parse` returns undefined for a value that breaks the rule. */
export function parsed<T>(
  rule: string,
  parse: (value: unknown) => T | undefined,
): Option<T> {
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
  return text(
    `must be a URL that begins with ${beginnings.join(" or ")}`,
    (text) =>
      beginnings.some((each) => text.startsWith(each)) &&
      URL.canParse(text) && new URL(text).hostname !== "",
  );
}

/** The `host:port` of a URL. `port` is the default of a scheme other than http and https. */
export function hostOf(url: string, port = 80): string {
  const { hostname, port: own, protocol } = new URL(url);
  return `${hostname}:${own || (protocol === "https:" ? 443 : port)}`;
}

export const address: Option<string> = text(
  'must be an address such as "127.0.0.1:9092"',
  (text) =>
    /^(\[[\da-f:.]+\]|[\w.-]+):\d+$/i.test(text) &&
    URL.canParse(`tcp://${text}`),
);

export function integer(min: number, max: number): Option<number> {
  return parsed(
    `must be an integer from ${min} to ${max}`,
    (value) =>
      typeof value === "number" && Number.isInteger(value) &&
        value >= min && value <= max
        ? value
        : undefined,
  );
}

export const flag: Option<boolean> = parsed(
  "must be true or false",
  (value) => typeof value === "boolean" ? value : undefined,
);

export function choice<const T extends string>(
  ...names: readonly T[]
): Option<T> {
  return parsed(
    `must be one of ${names.join(", ")}`,
    (value) => names.find((name) => name === value),
  );
}

/** A time such as `5s`, read as milliseconds. */
export function duration(minMs: number, maxMs: number): Option<number> {
  return parsed(`${durationRule}, from ${minMs} to ${maxMs} ms`, (value) => {
    const ms = typeof value === "string" && msOf(readDuration(value));
    return typeof ms === "number" && ms >= minMs && ms <= maxMs
      ? ms
      : undefined;
  });
}

/** An option that may be left out. */
export function optional<T>(option: Option<T>): Option<T | undefined>;
export function optional<T>(option: Option<T>, fallback: NoInfer<T>): Option<T>;
export function optional<T>(
  option: Option<T>,
  fallback?: T,
): Option<T | undefined> {
  return (value, path, faults) =>
    value === undefined ? fallback : option(value, path, faults);
}

const anyList = parsed<readonly unknown[]>(
  "must be a list that is not empty",
  (value) => Array.isArray(value) && value.length > 0 ? value : undefined,
);

export function list<T>(item: Option<T>): Option<readonly T[]> {
  return (value, path, faults) =>
    anyList(value, path, faults)?.map((each, at) =>
      item(each, `${path}[${at}]`, faults)
    );
}

const anyMapping = parsed<ReadonlyMap<string, unknown>>(
  "must be a mapping",
  (value) =>
    typeof value === "object" && value !== null && !Array.isArray(value)
      ? new Map(Object.entries(value))
      : undefined,
);

/** A mapping whose names the user chooses, such as headers or columns. */
export function mapping<T>(item: Option<T>): Option<ReadonlyMap<string, T>> {
  return (value, path, faults) =>
    new Map(
      Array.from(anyMapping(value, path, faults) ?? [], ([name, each]) => [
        name,
        item(each, `${path}[${JSON.stringify(name)}]`, faults),
      ]),
    );
}

type Fields = { readonly [name: string]: Option<unknown> };
type Group<F extends Fields> = { readonly [Name in keyof F]: ValueOf<F[Name]> };

/**
 * A mapping with fixed names. `conflict` describes options that do not fit together. It is called
 * only if each option is valid by itself.
 */
export function group<F extends Fields>(
  fields: F,
  conflict?: (options: Group<F>) => string | undefined,
): Option<Group<F>> {
  const known = Object.keys(fields);
  return (value, path, faults) => {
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
      fields[name]!(given.get(name) ?? undefined, `${path}.${name}`, faults),
    ])) as Group<F>;
    const description = faults.count === before
      ? conflict?.(options)
      : undefined;
    if (description !== undefined) faults.addDescription(path, description);
    return options;
  };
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
