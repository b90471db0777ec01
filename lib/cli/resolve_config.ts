/**
 * Reads settings from flags, environment and configuration file. Flags override variables,
 * variables override the file, and the file overrides defaults. Unknown names are refused with the
 * nearest known one, as ignoring them would hide typing errors.
 */
// The `yaml` package supports YAML 1.2 in full, has no dependencies, and can forbid aliases.
import { type Document, parseAllDocuments } from "yaml";
import { type ConveyorError, notAccepted } from "../base/errors.ts";
import { nearest } from "../base/nearest.ts";
import type { PlacedValue, PlacedValues } from "./configuration.ts";
import { configVariable } from "./environment.ts";
import { commonFlags, type Flag, hint, readFlags } from "./flags.ts";
import { readSetting, type Setting, variableOf } from "./setting.ts";

export type CommandLine =
  | { readonly kind: "help" }
  | { readonly kind: "version" }
  | {
    readonly kind: "run";
    /** Configuration file from `--config`. */
    readonly file: string | undefined;
    readonly flags: PlacedValues;
  };

/** The flags besides those of settings. */
export const otherFlags: readonly Flag[] = [
  {
    name: "config",
    short: "c",
    value: "FILE",
    variable: configVariable,
    help: "configuration file (YAML)",
  },
  ...commonFlags,
];

/** All flags of a server with these settings. */
export function flagsOf(settings: readonly Setting[]): readonly Flag[] {
  return [
    ...settings.map((each) => ({
      ...each,
      name: each.flag,
      value: each.rule.kind === "file" ? "FILE" : "VALUE",
      ...each.rule.kind === "choice" ? { choices: each.rule.choices } : {},
    })),
    ...otherFlags,
  ];
}

/** Parses the arguments. An unknown or repeated flag is InvalidArgument. */
export function parseCommandLine(
  settings: readonly Setting[],
  args: readonly string[],
): CommandLine {
  const { words, flags } = readFlags(flagsOf(settings), args);
  const argument = settings.find(({ flag, isArgument }) =>
    isArgument && flags.text(flag) === undefined
  );
  const extra = words[argument ? 1 : 0];
  if (extra !== undefined) {
    const rule = settings.some(({ isArgument }) => isArgument)
      ? "this command takes one file or folder, and flags as --name value"
      : "this command takes flags only, each as --name value";
    throw notAccepted(extra, rule);
  }
  if (flags.isSet("help")) return { kind: "help" };
  if (flags.isSet("version")) return { kind: "version" };
  return {
    kind: "run",
    file: flags.text("config"),
    flags: valuesAt(
      settings,
      ({ flag }) => `--${flag}`,
      (setting) => setting === argument ? words[0] : flags.text(setting.flag),
    ),
  };
}

/** Reads the environment variables that are set. */
export function readEnvironment(
  settings: readonly Setting[],
  get: (variable: string) => string | undefined,
): PlacedValues {
  return valuesAt(settings, variableOf, (setting) => get(variableOf(setting)));
}

/** The values that `find` has, each with its place. */
function valuesAt(
  settings: readonly Setting[],
  placeOf: (setting: Setting) => string,
  find: (setting: Setting) => string | undefined,
): PlacedValues {
  const values = new Map<string, PlacedValue>();
  for (const setting of settings) {
    const found = find(setting);
    if (found === undefined) continue;
    values.set(setting.key, placed(setting, found, placeOf(setting)));
  }
  return values;
}

/** Reads the text of a configuration file. */
export function readConfigFile(
  settings: readonly Setting[],
  file: string,
  text: string,
): PlacedValues {
  const root = parseYaml(file, text) ?? {};
  const sections = new Set(settings.map(({ key }) => key.split(".")[0]!));
  const values = new Map<string, PlacedValue>();
  for (const [section, entries] of Object.entries(object(file, "", root))) {
    if (!sections.has(section)) {
      throw unknownKey(file, section, sections, settings);
    }
    for (
      const [name, found] of Object.entries(
        object(file, section, entries ?? {}),
      )
    ) {
      const key = `${section}.${name}`;
      const setting = settings.find((setting) => setting.key === key);
      if (!setting) {
        throw unknownKey(file, key, settings.map(({ key }) => key), settings);
      }
      values.set(key, placed(setting, found, `${file}: ${key}`));
    }
  }
  return values;
}

function placed(
  setting: Setting,
  found: unknown,
  place: string,
): PlacedValue {
  return { value: readSetting(setting, found, place), place };
}

function parseYaml(file: string, text: string): unknown {
  const [document, ...others] = parseAllDocuments(text) as Document.Parsed[];
  if (document === undefined) return undefined;
  if (others.length > 0) {
    throw notAccepted(file, "it must be one YAML document");
  }
  const [error] = document.errors;
  if (error) {
    throw notAccepted(file, error.message.split("\n")[0]!.replace(/:$/, ""));
  }
  try {
    return document.toJS({ maxAliasCount: 0 });
  } catch {
    // Only aliases can fail here. They are forbidden because they may expand to more than fits in
    // memory.
    throw notAccepted(file, 'aliases ("*name") are not supported');
  }
}

function object(
  file: string,
  key: string,
  found: unknown,
): Record<string, unknown> {
  if (typeof found === "object" && found !== null && !Array.isArray(found)) {
    return found as Record<string, unknown>;
  }
  throw notAccepted(file, `${key ? `"${key}"` : "it"} must be a mapping`);
}

/** The name may be right, but in a wrong section or in none. */
function unknownKey(
  file: string,
  key: string,
  known: Iterable<string>,
  settings: readonly Setting[],
): ConveyorError {
  const name = key.slice(key.indexOf(".") + 1);
  const elsewhere = settings.find((each) => each.key.endsWith(`.${name}`));
  const near = nearest(elsewhere?.key ?? key, [
    ...elsewhere ? [elsewhere.key] : [],
    ...known,
  ]);
  return notAccepted(`${file}: ${key}`, `unknown key${hint(near)}`);
}
