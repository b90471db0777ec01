/** The limits of the connector `jetstream`. Each comment says what happens at the limit. */
import { bufferMessageBytes } from "../../connector/buffer/limits.ts";

/** What the stream stores with each message, at most. */
export const bufferSubjectBytes = 1024;
/** The room for a message and its subject. With less, the stream can refuse a write, so its reader ends a linger. */
export const bufferFullBytes = bufferMessageBytes + bufferSubjectBytes;
/** A read that was held back this long looks for a purge of its partition. */
export const bufferHeldMs = 500;
/** With `keep`, the oldest settled messages go while less than this share of the stream is free. */
export const bufferFreeShare = 1 / 16;
/** A partition notes its progress this often within `keep`, with this pause at least. A message stays that much longer. */
export const bufferMarks = 16;
export const bufferMarkMsMin = 1_000;
