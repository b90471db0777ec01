// Pure: no I/O, no clock, no randomness.
/** The one parser of placeholders, as in `orders_{{json.country}}`. Spaces inside the braces do not count. */

export interface Template {
  /** The texts around the placeholders: one more than `names`. */
  readonly texts: readonly string[];
  readonly names: readonly string[];
}

const placeholder = /\{\{([^{}]*)\}\}/g;

export function templateOf(text: string): Template {
  const parts = text.split(placeholder);
  return {
    texts: parts.filter((_, n) => n % 2 === 0),
    names: parts.filter((_, n) => n % 2 === 1).map((name) => name.trim()),
  };
}

export function hasPlaceholder(text: string): boolean {
  return text.search(placeholder) >= 0;
}

/** True if all rows of a table of a snapshot get the same name. They have no time of their own. */
export function isByTable(text: string): boolean {
  return templateOf(text).names.every((name) =>
    /^(metadata\.(schema|table)|date|hour|year|month|day)$/.test(name)
  );
}

/** Replaces each placeholder that has a value. A value is not searched again. */
export function filledIn(
  text: string,
  valueOf: (name: string) => string | undefined,
): string {
  return text.replace(
    placeholder,
    (written, name: string) => valueOf(name.trim()) ?? written,
  );
}

/** The text before the first placeholder, which all names of the template begin with. */
export function fixedStart(text: string): string {
  return templateOf(text).texts[0]!;
}

/** The texts of a template with the values between them. */
export function interleaved(
  texts: readonly string[],
  values: readonly string[],
): string {
  return texts.reduce((name, text, n) => name + values[n - 1] + text);
}
