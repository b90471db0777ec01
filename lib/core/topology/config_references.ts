// Pure: no I/O, no clock, no randomness.
/**
 * The `config` of a stage that has references. Each text is cut at its escapes. The router resolves each piece alone,
 * and joins them, so an escaped reference stays text:
 *
 *   "${env:A} or $${env:B}"     ["${env:A} or $", "{env:B}"]     "eu or ${env:B}"
 */
import type { Stage } from "../../../proto/messages/router.ts";

export type ConfigPieces = Readonly<Record<string, readonly string[]>>;
export type ConfigTexts = Readonly<Record<string, string>>;

/** A config with the values of its references. */
export interface ConfigValues {
  readonly config: ConfigTexts;
  /** The values that no message may show. */
  readonly hidden: readonly (readonly [reference: string, value: string])[];
}

const escape = /(?<=\$)\$(?=\{(?:env|file):[^}]+\})/;

export function hasEscape(text: string): boolean {
  return escape.test(text);
}

/** Undefined if the stage gets its `config` as it is written. */
export function configPieces(
  { config, resolvesConfig }: Stage,
): ConfigPieces | undefined {
  if (!resolvesConfig) return undefined;
  return Object.fromEntries(
    Object.entries(config).map(([name, text]) => [name, text.split(escape)]),
  );
}

export function joinedConfig(config: ConfigPieces | ConfigTexts): ConfigTexts {
  return Object.fromEntries(
    Object.entries(config).map((
      [name, text],
    ) => [name, [text].flat().join("")]),
  );
}
