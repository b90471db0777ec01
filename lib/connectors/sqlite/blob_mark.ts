/**
 * A blob is the hex text `\x00ff` in a record, and a text can look the same. With `mark_blobs`, the JSON of a blob
 * starts with another spelling of its backslash. Any other reader gets the same value.
 */
export const plainBlobStart = String.raw`"\\x`;
export const markedBlobStart = '"\\u005cx';
