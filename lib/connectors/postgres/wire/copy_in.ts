/** COPY FROM STDIN. The library would send no data before the server has answered the statement. */
import { Buffer } from "node:buffer";
import type { Duplex } from "node:stream";
import { finished } from "node:stream/promises";
import type { Sql } from "../database.ts";
import { socketOf } from "../login/client.ts";
import { frame, headOf } from "./frames.ts";

/**
 * Runs a COPY in a transaction. A piece need only be valid until the next is taken. The pieces follow the
 * statement at once: a server that refuses the statement ignores them. So do the queries of `next`, which the
 * server refuses if the COPY has failed.
 */
export async function copyIn(
  sql: Pick<Sql, "unsafe">,
  text: string,
  pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  next?: () => Promise<void>,
): Promise<void> {
  const query = sql.unsafe(text), socket = socketOf(query);
  const started = query.writable().then((stream) => stream);
  const ended = started.then((stream) => finished(stream));
  let following: Promise<void> | undefined;
  try {
    await sent(socket, text, started.catch(() => ended));
    for await (const piece of pieces) {
      socket.write(headOf(frame.copyData, piece.length));
      const written = new Promise((resolve) => socket.write(piece, resolve));
      await Promise.race([ended, written]);
    }
    (await started).end();
    following = next?.();
  } catch (error) {
    await started.then((stream) => stream.destroy(error as Error), () => {});
  }
  await Promise.allSettled([ended, following]);
  await ended;
  await following;
}

/** Waits until the library has written the statement, or else for its answer. */
async function sent(
  socket: Duplex,
  text: string,
  answer: Promise<unknown>,
): Promise<void> {
  const { write } = socket, end = Buffer.from(`${text}\0`);
  const { promise, resolve } = Promise.withResolvers<void>();
  socket.write = (bytes: Uint8Array): boolean => {
    if (end.equals(bytes.subarray(-end.length))) resolve();
    return Reflect.apply(write, socket, [bytes]);
  };
  await Promise.race([promise, answer]).finally(() => socket.write = write);
}
