/**
 * The type of a record that stands for input which a source could not read. Its payload has the
 * original bytes, and its metadata `error` says why. The source stage makes it a dead letter.
 */
export const unreadableType = "conveyor.unreadable";
