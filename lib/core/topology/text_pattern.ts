/**
 * Patterns for record types and metadata: plain text in which "*" matches any number of characters,
 * including none. A pattern must match the whole text. The time for a match is at most proportional
 * to the length of the text times that of the pattern.
 */

/** Cached answers of a regular expression. When there are more, all are removed. */
export const rememberedTextsMax = 256;
/** Answers for longer texts are not cached. */
export const rememberedTextCharsMax = 128;

/** True if a text matches. */
export type TextTest = (text: string) => boolean;

/** Compiles `pattern`. Every text is a valid pattern. */
export function textPattern(pattern: string): TextTest {
  const parts = pattern.split("*");
  if (parts.length === 1) return (text) => text === pattern;
  const first = parts[0]!;
  const last = parts.at(-1)!;
  const middle = parts.slice(1, -1).filter((part) => part !== "");
  const lengthMin = first.length + last.length;
  if (middle.length === 0) {
    return (text) =>
      text.length >= lengthMin && text.startsWith(first) && text.endsWith(last);
  }
  return (text) => {
    if (
      text.length < lengthMin || !text.startsWith(first) || !text.endsWith(last)
    ) return false;
    // The leftmost match of each part leaves the most room for the later parts.
    const end = text.length - last.length;
    let from = first.length;
    for (const part of middle) {
      const at = text.indexOf(part, from);
      if (at < 0 || at + part.length > end) return false;
      from = at + part.length;
    }
    return true;
  };
}

/**
 * Caches the results of a test. This helps if the test is much slower than a look-up in a Map, and
 * if the same texts repeat.
 */
export function cachedTextTest(test: TextTest): TextTest {
  const answers = new Map<string, boolean>();
  return (text) => {
    let answer = answers.get(text);
    if (answer === undefined) {
      answer = test(text);
      if (text.length > rememberedTextCharsMax) return answer;
      if (answers.size === rememberedTextsMax) answers.clear();
      answers.set(text, answer);
    }
    return answer;
  };
}
