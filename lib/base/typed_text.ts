/** Decodes the files that people write in an editor. */

/** Throws if the bytes are not valid text, because they must not be read as other text. */
export function typedText(bytes: Uint8Array): string {
  const encoding = typedEncoding(bytes);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (cause) {
    throw new Error(`It is not valid ${encoding} text`, { cause });
  }
}

/** Files of Windows may be UTF-16 with a byte order mark. All others are UTF-8. */
export function typedEncoding([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return "UTF-16LE";
  if (first === 0xfe && second === 0xff) return "UTF-16BE";
  return "UTF-8";
}

/** A lone CR ends a line in YAML, but the library reads it as part of the line. */
export function withoutLoneCr(text: string): string {
  return text.replace(/\r(?!\n)/g, "\n");
}
