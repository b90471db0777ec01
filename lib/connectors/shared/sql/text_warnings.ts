/** The warnings for a text that its column gets unchanged, although it looks like the form of another value. */

/** Avro and Protobuf give bytes as Base64. A short text without padding can be a word. */
export function bytesWarning(value: unknown): string | undefined {
  const isBase64 = typeof value === "string" && value.length % 4 === 0 &&
    /^[A-Za-z\d+/]*={0,2}$/.test(value) &&
    (value.length >= 16 || value.endsWith("="));
  return isBase64
    ? 'Value looks like Base64, but the column gets its characters. Convert it in a function to hex text that begins with "\\x"'
    : undefined;
}

export function documentWarning(text: unknown): string | undefined {
  return /^(\{\s*(".*)?\}|\[.*\])$/s.test(`${text}`)
    ? 'Text looks like a JSON document, but the column gets it as a string. Give it the type json in "types" on the source, or parse it in a function'
    : undefined;
}
