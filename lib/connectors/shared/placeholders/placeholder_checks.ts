/** Finds the placeholders in a connector's options that nothing would fill in. */
import { quote } from "../../../base/errors.ts";
import { nearest } from "../../../base/nearest.ts";
import type { Breach, Faults } from "../../../core/topology/faults.ts";
import type { GroupType, OptionType } from "../contract/option.ts";
import { replaceReferences } from "../secrets/secret_references.ts";
import { mirrorPlaceholders } from "./name_option.ts";
import { recordPlaceholders, recordValue } from "./record_values.ts";
import { filledIn, templateOf } from "./template.ts";

/** `options` are as the user wrote them. */
export function checkPlaceholders(
  options: unknown,
  group: GroupType,
  path: string,
  faults: Faults,
): void {
  const takers = Object.keys(group.fields)
    .filter((name) => group.fields[name]!.type.placeholders);
  const mirror = "mirror" in group.fields
    ? Reflect.get(Object(options), "mirror") === true
    : undefined;
  for (const [at, written, type] of textsIn(options, group, path)) {
    const { placeholders } = type;
    // A reference can stand inside a placeholder, and its default can have braces.
    const text = replaceReferences(written, () => "0");
    const breach = placeholders === undefined
      ? partBreach(text, at, type) ?? strayBreach(text, at, takers)
      : placeholders !== "record"
      ? unknownBreach(text, placeholders)
      : nameBreach(text, mirror);
    if (breach) faults.addDescription(at, breach);
  }
}

/** Each text with its path and its type. A secret can have any characters, but a placeholder in a header is a mistake. */
function* textsIn(
  value: unknown,
  type: OptionType,
  path: string,
): Generator<readonly [string, string, OptionType]> {
  if (typeof value === "string") return yield [path, value, type];
  for (const [name, each] of Object.entries(value ?? {})) {
    if (type.kind === "list") {
      yield* textsIn(each, type.item, `${path}[${name}]`);
    } else if (type.kind === "mapping") {
      yield* textsIn(each, type.item, `${path}[${JSON.stringify(name)}]`);
    } else if (type.kind === "group" && Object.hasOwn(type.fields, name)) {
      const field = type.fields[name]!;
      if (field.secret && field.type.kind !== "mapping") continue;
      yield* textsIn(each, field.type, `${path}.${name}`);
    }
  }
}

/** Other texts between double braces are JSON, or an array of PostgreSQL. */
const word = /^[a-z_.$][\w.()|$ -]*$/i;

/** For an option that names a part of the record by itself. */
function partBreach(
  text: string,
  path: string,
  { kind }: OptionType,
): Breach | undefined {
  const { names: [name], texts } = templateOf(text);
  const isPart = kind === "part" || /\.partition_by\[\d+\]$/.test(path);
  return isPart && texts.join() === ","
    ? { rule: "must have no braces", found: text + hint(name) }
    : undefined;
}

/** For an option without placeholders. A schema, a query or the path of a source can have a word between braces for its own reasons. */
function strayBreach(
  text: string,
  path: string,
  takers: readonly string[],
): Breach | undefined {
  if (path.endsWith("_schema.text")) return undefined;
  const hasOwnWords = path.endsWith(".query") ||
    takers.length === 0 && /\.(path|prefix)$/.test(path);
  const stray = templateOf(text).names.find((name) =>
    hasOwnWords ? recordValue(name) : word.test(name)
  );
  const others = takers.length > 0
    ? ` (only ${takers.map(quote).join(" and ")} can have them)`
    : "";
  return stray &&
    { rule: `takes no placeholders${others}`, found: braced(stray) };
}

function unknownBreach(
  text: string,
  known: readonly string[],
): Breach | undefined {
  const unknown = templateOf(text).names
    .find((name) => word.test(name) && !known.includes(name));
  return unknown && onlyBreach(known, braced(unknown));
}

/** `mirror` is undefined for a sink that cannot be a mirror. */
function nameBreach(
  text: string,
  mirror: boolean | undefined,
): Breach | undefined {
  const known = mirror ? mirrorPlaceholders : recordPlaceholders;
  const isKnown = (name: string): boolean =>
    mirror ? known.includes(name) : recordValue(name) !== undefined;
  const unknown = templateOf(text).names.find((name) => !isKnown(name));
  if (mirror === false && mirrorPlaceholders.includes(unknown!)) {
    return `has ${braced(unknown!)}, which needs mirror: true`;
  }
  if (unknown !== undefined) {
    const meant = mirror ? nearest(unknown, known) : meantBy(unknown);
    return onlyBreach(known, braced(unknown) + hint(meant && braced(meant)));
  }
  const rest = filledIn(text, () => "0");
  const foreign = foreignForm(rest, isKnown);
  if (foreign) {
    const [found, meant] = foreign;
    return {
      rule: "must have each placeholder in double braces",
      found: found + hint(meant),
    };
  }
  return rest.includes("{{")
    ? { rule: 'must end each placeholder with "}}"', found: quote(text) }
    : undefined;
}

function meantBy(unknown: string): string | undefined {
  const name = unknown.replace(/^(\$?\.|(record|payload|value)\.)/, "");
  if (recordValue(name)) return name;
  return nearest(name, recordPlaceholders) ??
    (/^\w[\w.]*$/.test(name) ? `json.${name}` : undefined);
}

/** The units of strftime and of Java. */
const foreignUnits: readonly (readonly [RegExp, string])[] = [
  [/%Y|yyyy|YYYY/g, "year"],
  [/%m|MM/g, "month"],
  [/%d|dd|DD/g, "day"],
  [/%H|HH/g, "hour"],
];

/** Finds a placeholder as other tools write it, and gives the same in this language. */
function foreignForm(
  text: string,
  isKnown: (name: string) => boolean,
): readonly [found: string, meant: string] | undefined {
  for (const [found, inner] of text.matchAll(/[$%]?\{([^{}]+)\}/g)) {
    const name = inner!.trim();
    if (isKnown(name)) return [found, braced(name)];
    if (found[0] === "$" && /^[A-Z_\d]+$/.test(name)) {
      return [found, `\${env:${name}}`];
    }
    if (found[0] !== "{" && /^\w+$/.test(name) && isKnown(`json.${name}`)) {
      return [found, braced(`json.${name}`)];
    }
  }
  const [found, java] =
    /[$%]?\{\+?((?:yyyy|YYYY)[^{}]*)\}|%Y(?![a-zA-Z])(?:\W?%[mdH])*/.exec(
      text,
    ) ?? [];
  if (found === undefined || !isKnown("date")) return undefined;
  const meant = foreignUnits.reduce(
    (time, [unit, name]) => time.replace(unit, braced(name)),
    java ?? found,
  );
  return [found, meant.replace("{{year}}-{{month}}-{{day}}", "{{date}}")];
}

function onlyBreach(known: readonly string[], found: string): Breach {
  const rule = `must have only the placeholders ${
    known.map(braced).join(", ")
  }`;
  return { rule, found };
}

function hint(meant: string | undefined): string {
  return meant ? `; did you mean ${meant}?` : "";
}

function braced(name: string): string {
  return `{{${name}}}`;
}
