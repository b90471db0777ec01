/** Decodes text, and helps with the files that people write in an editor. */
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";

/** The decoder for an input that begins with these bytes. A byte order mark overrides `encoding`. */
export function decoderFor(
  start: Uint8Array,
  encoding?: string,
  { fatal } = { fatal: true },
): TextDecoder {
  return new TextDecoder(getBOMEncoding(start) ?? encoding ?? "utf-8", {
    fatal,
  });
}

/** Throws if the bytes are not valid text, because they must not be read as other text. */
export function typedText(bytes: Uint8Array): string {
  const decoder = decoderFor(bytes);
  try {
    return decoder.decode(bytes);
  } catch (cause) {
    const name = decoder.encoding.toUpperCase();
    throw new Error(`It is not valid ${name} text. Save the file as UTF-8`, {
      cause,
    });
  }
}

/** A lone CR ends a line in YAML, but the library reads it as part of the line. */
export function withoutLoneCr(text: string): string {
  return text.replace(/\r(?!\n)/g, "\n");
}

/**
 * Runs `read` on a text of YAML. A page in a browser can give that text no-break spaces. They look like spaces, but
 * count as letters. So an error of `read` also names the first one.
 */
export function namingOddSpaces<Result>(
  text: string,
  read: () => Result,
): Result {
  try {
    return read();
  } catch (error) {
    const at = text.split(/\r\n?|\n/)
      .findIndex((line) => /^[^#]*\u00a0/.test(line));
    if (at < 0 || !(error instanceof Error)) throw error;
    error.message += `\nLine ${
      at + 1
    } has a no-break space: write a normal space`;
    throw error;
  }
}
