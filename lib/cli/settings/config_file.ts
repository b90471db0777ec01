/** Reads the settings of a configuration file. Only a server that has one loads YAML for it. */
// The `yaml` package supports YAML 1.2 in full, has no dependencies, and can forbid aliases.
import { type Document, parseAllDocuments } from "yaml";
import {
  type ConveyorError,
  messageOf,
  notAccepted,
} from "../../base/errors.ts";
import { nearest } from "../../base/nearest.ts";
import {
  namingOddSpaces,
  typedText,
  withoutLoneCr,
} from "../../base/typed_text.ts";
import type { PlacedValue, PlacedValues } from "./configuration.ts";
import { hint } from "../arguments/flags.ts";
import { placed } from "./resolve_config.ts";
import type { Setting } from "./setting.ts";

/** Reads a configuration file in the encodings of a pipeline file. */
export function decodeConfigFile(
  settings: readonly Setting[],
  file: string,
  bytes: Uint8Array,
): PlacedValues {
  const text = textOf(file, bytes);
  return namingOddSpaces(text, () => readConfigFile(settings, file, text));
}

function textOf(file: string, bytes: Uint8Array): string {
  try {
    return typedText(bytes);
  } catch (error) {
    throw notAccepted(file, messageOf(error));
  }
}

/** Reads the text of a configuration file. */
export function readConfigFile(
  settings: readonly Setting[],
  file: string,
  text: string,
): PlacedValues {
  const root = parseYaml(file, withoutLoneCr(text)) ?? {};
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
