/**
 * Keeps a listener of node:net accepting. After one failed accept, as when no file is free, Deno 2.9.10 reports
 * nothing and never accepts again. Node.js recovers by itself.
 *
 * A second `listen` on the handle wakes a TCP listener, and loses no caller that waits. A Unix socket refuses that
 * call. So the process connects to its own socket, and opens it again if the connection is not accepted.
 */
import { once } from "node:events";
import { connect, type Server } from "node:net";
import { messageOf } from "../../../base/errors.ts";
import { portLookMs } from "../../../base/limits.ts";
import type { Log } from "../../../base/log.ts";
import { isOutOfFiles, isOutOfFilesError } from "../../../base/open_files.ts";
import { denoVersion, systemCodeOf } from "../../../base/platform.ts";
import { PortStatus } from "../../../base/port_outages.ts";
import { every } from "../../../base/scheduler.ts";

/** Connections that can wait for a listener. It is the default of node:net. */
const listenBacklog = 511;
/** A Unix socket is opened again if it has accepted nothing for this many looks after a probe. */
const socketProbeLooks = 4;

/** Resolves at the time of the next look, or as soon as the server closes. */
type NextLook = () => Promise<void>;

/** Call it once the server listens. Runs until `signal` aborts. */
export async function keepAccepting(
  server: Server,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  const bound = server.address();
  if (bound === null) return;
  const isUnix = typeof bound === "string";
  const address = isUnix ? `unix:${bound}` : `${bound.address}:${bound.port}`;
  // An error without a listener would end the process.
  server.on("error", ({ message: reason }) => {
    if (server.listening) {
      log.warn("Connection not accepted", { address, reason });
    }
  });
  if (denoVersion === undefined || signal.aborted) return;
  const nextLook = looksUntil(signal);
  using status = new PortStatus(address, log);
  for (;;) {
    await nextLook();
    if (signal.aborted) return;
    try {
      if (isOutOfFiles()) {
        status.failed("Too many open files");
        continue;
      }
      if (isUnix) await reviveSocket(server, bound, nextLook, signal);
      else wake(server);
      status.works();
    } catch (error) {
      if (!signal.aborted) status.failed(messageOf(error));
    }
  }
}

function looksUntil(signal: AbortSignal): NextLook {
  let next = Promise.withResolvers<void>();
  const stop = every(portLookMs, () => {
    next.resolve();
    next = Promise.withResolvers();
  });
  signal.addEventListener("abort", () => {
    stop();
    next.resolve();
  });
  return () => next.promise;
}

function wake(server: Server): void {
  Reflect.get(server, "_handle")?.listen(listenBacklog);
}

async function reviveSocket(
  server: Server,
  path: string,
  nextLook: NextLook,
  signal: AbortSignal,
): Promise<void> {
  const isStuck = !server.listening ||
    await ignoresProbe(server, path, nextLook);
  if (!isStuck || signal.aborted) return;
  // The open connections stay.
  server.close().listen(path);
  await once(server, "listening", { signal });
}

async function ignoresProbe(
  server: Server,
  path: string,
  nextLook: NextLook,
): Promise<boolean> {
  let hasAccepted = false;
  const note = (): void => {
    hasAccepted = true;
  };
  server.on("connection", note);
  try {
    if (!await probe(path)) return false;
    // A busy thread can run one long timer before it accepts, so this takes several short ones.
    for (let looks = 0; looks < socketProbeLooks; looks++) {
      await nextLook();
    }
    return !hasAccepted;
  } finally {
    server.off("connection", note);
  }
}

/** True if a connection now waits in the socket's queue. */
async function probe(path: string): Promise<boolean> {
  const socket = connect({ path });
  try {
    await once(socket, "connect");
    return true;
  } catch (error) {
    if (isOutOfFilesError(error)) throw error;
    // These are the codes of a full queue, on Linux and on macOS.
    const code = systemCodeOf(error);
    return code === "EAGAIN" || code === "ECONNREFUSED";
  } finally {
    socket.destroy();
  }
}
